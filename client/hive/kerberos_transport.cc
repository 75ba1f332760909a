#include "client/hive/kerberos_transport.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

#include "client/hive/sasl_transport.h"
#include "storage/base/shared_library.h"

namespace skep::hive {
namespace {

using apache::thrift::transport::TTransport;
using apache::thrift::transport::TTransportException;

constinit SharedLibrary gssapi("libgssapi_krb5.so.2", "gss_acquire_cred_from");
SKEP_LIBRARY_FUNCTION(gssapi, gss_accept_sec_context);
SKEP_LIBRARY_FUNCTION(gssapi, gss_acquire_cred_from);
SKEP_LIBRARY_FUNCTION(gssapi, gss_delete_sec_context);
SKEP_LIBRARY_FUNCTION(gssapi, gss_display_name);
SKEP_LIBRARY_FUNCTION(gssapi, gss_display_status);
SKEP_LIBRARY_FUNCTION(gssapi, gss_import_name);
SKEP_LIBRARY_FUNCTION(gssapi, gss_init_sec_context);
SKEP_LIBRARY_FUNCTION(gssapi, gss_inquire_context);
SKEP_LIBRARY_FUNCTION(gssapi, gss_inquire_cred);
SKEP_LIBRARY_FUNCTION(gssapi, gss_release_buffer);
SKEP_LIBRARY_FUNCTION(gssapi, gss_release_cred);
SKEP_LIBRARY_FUNCTION(gssapi, gss_release_name);
SKEP_LIBRARY_FUNCTION(gssapi, gss_unwrap);
SKEP_LIBRARY_FUNCTION(gssapi, gss_wrap);

template <class T>
T GssConstant(const char* name) {
  return *static_cast<const T*>(gssapi.Find(name));
}

// The bits of RFC 4752's security layers.
enum Protection : uint8_t { kNone = 1, kIntegrity = 2, kPrivacy = 4 };

gss_buffer_desc BufferOf(std::string_view bytes) {
  return {bytes.size(), const_cast<char*>(bytes.data())};
}

std::string TakeBuffer(gss_buffer_desc& buffer) {
  std::string bytes(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 minor = 0;
  gss_release_buffer(&minor, &buffer);
  return bytes;
}

std::string TakeName(gss_name_t& name) {
  OM_uint32 minor = 0;
  gss_buffer_desc text{};
  gss_display_name(&minor, name, &text, nullptr);
  gss_release_name(&minor, &name);
  return TakeBuffer(text);
}

std::string RealmOf(const std::string& principal) {
  return principal.substr(principal.rfind('@') + 1);
}

void CheckGss(OM_uint32 major, OM_uint32 minor, const std::string& action) {
  if (GSS_ERROR(major) == 0) return;
  OM_uint32 ignored = 0;
  OM_uint32 more = 0;
  gss_buffer_desc text{};
  gss_display_status(&ignored,
                     minor != 0 ? minor : major,
                     minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
                     GSS_C_NO_OID,
                     &more,
                     &text);
  throw TTransportException("Kerberos cannot " + action + ": " + TakeBuffer(text));
}

class KerberosTransport final : public SaslTransport {
 public:
  explicit KerberosTransport(std::shared_ptr<TTransport> inner, uint32_t max_frame = 0)
      : SaslTransport(std::move(inner), max_frame) {
    if (const absl::Status loaded = gssapi.Load(); !loaded.ok())
      throw TTransportException(std::string(loaded.message()));
  }
  ~KerberosTransport() override {
    OM_uint32 minor = 0;
    gss_delete_sec_context(&minor, &context_, GSS_C_NO_BUFFER);
    gss_release_cred(&minor, &credentials_);
  }

  // The library gets a new ticket from the keytab whenever the cached one is about to expire.
  void LogIn(const std::string& keytab) {
    std::array<gss_key_value_element_desc, 2> elements = {
        {{"client_keytab", keytab.c_str()}, {"ccache", "MEMORY:skep"}}};
    const gss_key_value_set_desc store{elements.size(), elements.data()};
    Acquire(GSS_C_INITIATE,
            keytab.empty() ? GSS_C_NO_CRED_STORE : &store,
            keytab.empty() ? "find a ticket (run kinit, or give --keytab)"
                           : "log in with the keytab " + keytab);
  }

  void Negotiate(const std::string& principal) {
    EstablishContext(principal);
    const std::string offer = Unwrap(Receive(SaslStatus::kOk));
    const uint8_t layers = offer.size() == 4 ? offer[0] : 0;
    protection_ = (layers & kPrivacy) != 0     ? kPrivacy
                  : (layers & kIntegrity) != 0 ? kIntegrity
                                               : kNone;
    if ((layers & protection_) == 0) throw TTransportException("SASL: no security layer offered");
    // The layer, and the largest message that we accept in three bytes.
    const std::string choice =
        static_cast<char>(protection_) + std::string(3, protection_ == kNone ? '\0' : '\xff');
    Send(SaslStatus::kComplete, Wrap(choice, /*encrypt=*/false));
    Receive(SaslStatus::kComplete);
  }

  void UseKeys(const std::string& keytab) {
    gss_key_value_element_desc element = {"keytab", keytab.c_str()};
    const gss_key_value_set_desc store{1, &element};
    Acquire(GSS_C_ACCEPT, &store, "use the keytab " + keytab);
  }

  std::string RealmOfKeys() {
    OM_uint32 minor = 0;
    gss_name_t name = GSS_C_NO_NAME;
    gss_inquire_cred(&minor, credentials_, &name, nullptr, nullptr, nullptr);
    return name == GSS_C_NO_NAME ? "" : RealmOf(TakeName(name));
  }

  // The server's side of the login. The result lacks its transport.
  KerberosClient Accept(const std::string& keytab) {
    UseKeys(keytab);
    AcceptContext();
    AgreeOnProtection();
    return NameClient();
  }

 private:
  std::string Protect(std::string message) override {
    return protection_ == kNone ? std::move(message) : Wrap(message, protection_ == kPrivacy);
  }
  std::string Unprotect(std::string frame) override {
    return protection_ == kNone ? std::move(frame) : Unwrap(frame);
  }

  void EstablishContext(const std::string& principal) {
    OM_uint32 minor = 0;
    gss_buffer_desc name = BufferOf(principal);
    gss_name_t server = GSS_C_NO_NAME;
    OM_uint32 major =
        gss_import_name(&minor, &name, GssConstant<gss_OID>("GSS_KRB5_NT_PRINCIPAL_NAME"), &server);
    CheckGss(major, minor, "parse the principal " + principal);
    const absl::Cleanup release = [&] { gss_release_name(&minor, &server); };
    Send(SaslStatus::kStart, "GSSAPI");
    for (std::string challenge;; challenge = Receive(SaslStatus::kOk)) {
      gss_buffer_desc in = BufferOf(challenge);
      gss_buffer_desc out{};
      major = gss_init_sec_context(&minor,
                                   credentials_,
                                   &context_,
                                   server,
                                   GssConstant<gss_OID>("gss_mech_krb5"),
                                   GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_REPLAY_FLAG |
                                       GSS_C_INTEG_FLAG | GSS_C_CONF_FLAG,
                                   GSS_C_INDEFINITE,
                                   GSS_C_NO_CHANNEL_BINDINGS,
                                   &in,
                                   nullptr,
                                   &out,
                                   nullptr,
                                   nullptr);
      const std::string response = TakeBuffer(out);
      CheckGss(major, minor, "authenticate to " + principal);
      Send(SaslStatus::kOk, response);
      if ((major & GSS_S_CONTINUE_NEEDED) == 0) return;
    }
  }

  void Acquire(gss_cred_usage_t usage, gss_const_key_value_set_t store, const std::string& action) {
    OM_uint32 minor = 0;
    const OM_uint32 major = gss_acquire_cred_from(&minor,
                                                  GSS_C_NO_NAME,
                                                  GSS_C_INDEFINITE,
                                                  GssConstant<gss_OID_set>("gss_mech_set_krb5"),
                                                  usage,
                                                  store,
                                                  &credentials_,
                                                  nullptr,
                                                  nullptr);
    CheckGss(major, minor, action);
  }

  void AcceptContext() {
    OM_uint32 major = GSS_S_CONTINUE_NEEDED;
    std::string token;
    while ((major & GSS_S_CONTINUE_NEEDED) != 0) {
      const std::string response = Receive(SaslStatus::kOk);
      gss_buffer_desc in = BufferOf(response);
      gss_buffer_desc out{};
      OM_uint32 minor = 0;
      major = gss_accept_sec_context(&minor,
                                     &context_,
                                     credentials_,
                                     &in,
                                     GSS_C_NO_CHANNEL_BINDINGS,
                                     nullptr,
                                     nullptr,
                                     &out,
                                     nullptr,
                                     nullptr,
                                     nullptr);
      token = TakeBuffer(out);
      CheckGss(major, minor, "verify the client");
      if (!token.empty()) Send(SaslStatus::kOk, token);
    }
    if (!token.empty()) Receive(SaslStatus::kOk);  // an empty acknowledgement
  }

  void AgreeOnProtection() {
    const std::string offer =
        static_cast<char>(kNone | kIntegrity | kPrivacy) + std::string(3, '\xff');
    Send(SaslStatus::kOk, Wrap(offer, /*encrypt=*/false));
    const std::string choice = Unwrap(Receive(SaslStatus::kComplete));
    const uint8_t layer = choice.size() < 4 ? 0 : choice[0];
    if (layer != kNone && layer != kIntegrity && layer != kPrivacy)
      throw TTransportException("SASL: no security layer chosen");
    protection_ = static_cast<Protection>(layer);
    Send(SaslStatus::kComplete, "");
  }

  KerberosClient NameClient() {
    std::array<gss_name_t, 2> names{};
    OM_uint32 minor = 0;
    const OM_uint32 major = gss_inquire_context(
        &minor, context_, names.data(), &names[1], nullptr, nullptr, nullptr, nullptr, nullptr);
    CheckGss(major, minor, "name the client");
    const std::string client = TakeName(names[0]);
    const std::string realm = RealmOf(TakeName(names[1]));
    return {nullptr, UserOfPrincipal(client, realm), realm};
  }

  std::string Wrap(const std::string& bytes, bool encrypt) {
    OM_uint32 minor = 0;
    gss_buffer_desc in = BufferOf(bytes);
    gss_buffer_desc out{};
    const OM_uint32 major =
        gss_wrap(&minor, context_, encrypt ? 1 : 0, GSS_C_QOP_DEFAULT, &in, nullptr, &out);
    CheckGss(major, minor, "protect a message");
    return TakeBuffer(out);
  }

  std::string Unwrap(const std::string& bytes) {
    OM_uint32 minor = 0;
    gss_buffer_desc in = BufferOf(bytes);
    gss_buffer_desc out{};
    const OM_uint32 major = gss_unwrap(&minor, context_, &in, &out, nullptr, nullptr);
    std::string message = TakeBuffer(out);
    // A replayed or reordered message is reported in bits that do not count as an error.
    CheckGss(major == GSS_S_COMPLETE ? major : GSS_S_FAILURE, minor, "verify a message");
    return message;
  }

  gss_cred_id_t credentials_ = GSS_C_NO_CREDENTIAL;
  gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
  Protection protection_ = kNone;
};

}  // namespace

std::shared_ptr<TTransport> AuthenticateWithKerberos(std::shared_ptr<TTransport> inner,
                                                     const std::string& principal,
                                                     const std::string& keytab) {
  auto transport = std::make_shared<KerberosTransport>(std::move(inner));
  transport->LogIn(keytab);
  transport->Negotiate(principal);
  return transport;
}

KerberosClient AcceptKerberos(std::shared_ptr<TTransport> inner,
                              const std::string& keytab,
                              uint32_t max_message) {
  auto transport = std::make_shared<KerberosTransport>(std::move(inner), max_message);
  KerberosClient client = transport->Accept(keytab);
  client.transport = std::move(transport);
  return client;
}

std::string UserOfPrincipal(const std::string& principal, const std::string& realm) {
  const bool local = (principal.ends_with("@" + realm) || principal.find('@') == principal.npos) &&
                     principal.find('\\') == principal.npos;
  return local ? principal.substr(0, principal.find_first_of("/@")) : principal;
}

std::string RealmOfKeytab(const std::string& keytab) {
  KerberosTransport transport(nullptr);
  transport.UseKeys(keytab);
  return transport.RealmOfKeys();
}

}  // namespace skep::hive
