#include "server/access/policy.h"

#include <unistd.h>

#include <chrono>
#include <fstream>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>

#include "server/access/token_file.h"
#include "server/loop/transport/identify.h"
#include "server/loop/transport/listener.h"
#include "storage/base/endpoint.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::access {
namespace {

TEST(Policy, GivesACallerTheRolesOfItsTokenOrElseOfItsCertificate) {
  const Timestamp now(std::chrono::hours(10));
  Policy policy(std::nullopt, {});
  policy.Grant("etl", Role::kWriter);
  policy.Grant("admin", Role::kOperator);
  ASSERT_TRUE(policy.AddToken(wire::DigestOf("valid"), {"admin", Role::kWorker}));
  ASSERT_TRUE(policy.AddToken(wire::DigestOf("old"), {"etl", Role::kWriter, Timestamp()}));
  // Reader, writer, worker and operator, by their places.
  const std::vector<std::pair<loop::Peer, std::string>> cases = {
      {{.certificate_name = "etl"}, "xx--"},
      {{.certificate_name = "admin"}, "xxxx"},
      {{.certificate_name = "stranger"}, "----"},
      {{.token_digest = wire::DigestOf("valid"), .certificate_name = "admin"}, "x-x-"},
      {{.token_digest = wire::DigestOf("wrong"), .certificate_name = "admin"}, "refused"},
      {{.token_digest = wire::DigestOf("old")}, "refused"},
      {{}, "refused"}};
  for (const auto& [peer, expected] : cases) {
    const absl::StatusOr<Identity> identity = policy.Authenticate(peer, now);
    std::string found = identity.ok() ? "" : "refused";
    for (const Role role : {Role::kReader, Role::kWriter, Role::kWorker, Role::kOperator}) {
      if (identity.ok()) found += identity->roles.Has(role) ? 'x' : '-';
    }
    EXPECT_EQ(found, expected) << peer.certificate_name;
  }
}

TEST(Trust, IncludesTheHostsOfItsNetworks) {
  const Trust trust({"10.1.2.64/27", "192.168.0.7", "fd00:1::/33", "trino"});
  for (const char* host : {"10.1.2.64", "10.1.2.95", "192.168.0.7", "fd00:1:7fff::9"})
    EXPECT_TRUE(trust.Includes({.host = host})) << host;
  for (const char* host :
       {"10.1.2.63", "10.1.2.96", "192.168.0.6", "fd00:1:8000::", "127.0.0.1", "trino", ""})
    EXPECT_FALSE(trust.Includes({.host = host})) << host;
  EXPECT_FALSE(trust.Includes({.claimed_user = "trino"}));
  EXPECT_FALSE(Trust({"0.0.0.0/0"}).Includes({.host = "fd00::1"}));
}

// The kernel reports a closed socket as root's.
TEST(IdentifyPeer, KnowsTheUserOnlyWhileTheConnectionIsOpen) {
  loop::Listener listener;
  const int port = SplitAddress(listener.Listen("127.0.0.1:0", "the test").value()).port;
  std::promise<fs::UniqueFd> accepted;
  listener.Start([&](fs::UniqueFd fd) { accepted.set_value(std::move(fd)); });
  fs::UniqueFd client(::socket(AF_INET, SOCK_STREAM, 0));
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
  ASSERT_EQ(::connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)),
            0);
  const fs::UniqueFd server = accepted.get_future().get();
  listener.Stop();
  const loop::Peer peer = loop::IdentifyPeer(server.get());
  ASSERT_NE(peer.unix_user, nullptr);
  EXPECT_EQ(peer.unix_user->uid, ::geteuid());
  client = fs::UniqueFd();
  EXPECT_EQ(loop::IdentifyPeer(server.get()).unix_user, nullptr);
}

TEST(LoadTokenFile, NamesTheLineAndNeverRepeatsItsFields) {
  const std::string digest = wire::FormatDigest(wire::DigestOf("token"));
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\xEF\xBB\xBF# tokens\r\netl\twriter " + digest + " 2030-01-31 # note\r\n", ""},
      {"etl writer", ":1: expected USER"},
      {"\netl secret " + digest, ":2: the role"},
      {"etl writer secret", ":1: the third field"},
      {"etl writer " + digest + " secret", ":1: the expiry"},
      {"a reader " + digest + "\nb reader " + digest, ":2: this token is listed twice"}};
  const testing::TempDir dir;
  const std::string path = std::string(dir.path()) + "/tokens";
  for (const auto& [text, problem] : cases) {
    std::ofstream(path) << text;
    Policy policy(std::nullopt, {});
    const absl::Status status = LoadTokenFile(path, &policy);
    EXPECT_EQ(status.ok(), problem.empty()) << text;
    EXPECT_THAT(status.ToString(), ::testing::HasSubstr(problem));
    EXPECT_THAT(status.ToString(), ::testing::Not(::testing::HasSubstr("secret")));
  }
}

}  // namespace
}  // namespace skep::access
