// `convert-config`: Hive's settings for transactions and compaction as a skepd.toml.

#include <algorithm>
#include <cstdlib>
#include <map>

#include <fmt/format.h>
#include <pugixml.hpp>

#include "client/cli/arguments/text_file.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/reply.h"
#include "storage/base/charset.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::cli {
namespace {

// A duration's form says the unit of a bare number.
enum class Form { kCount, kFraction, kSwitch, kSeconds, kMilliseconds, kHours, kDays, kPath };

struct Equivalent {
  std::string_view hive;  // without "hive.", "metastore." or "hive.metastore."
  std::string_view skep;
  Form form;
};

constexpr Equivalent kEquivalents[] = {
    {"warehouse.dir", "warehouse.roots", Form::kPath},
    {"warehouse.external.dir", "warehouse.roots", Form::kPath},
    {"txn.timeout", "txn.timeout", Form::kSeconds},
    {"max.open.txns", "txn.max_open", Form::kCount},
    {"txn.max.open.batch", "txn.max_batch", Form::kCount},
    {"compactor.initiator.on", "initiator.enabled", Form::kSwitch},
    {"compactor.check.interval", "initiator.interval", Form::kSeconds},
    {"compactor.worker.threads", "compactor.workers", Form::kCount},
    {"compactor.delta.num.threshold", "compactor.delta_num_threshold", Form::kCount},
    {"compactor.delta.pct.threshold", "compactor.delta_pct_threshold", Form::kFraction},
    {"compactor.abortedtxn.threshold", "compactor.aborted_count_threshold", Form::kCount},
    {"compactor.aborted.txn.time.threshold", "compactor.aborted_age_threshold", Form::kHours},
    {"compactor.initiator.failed.compacts.threshold", "compactor.failed_threshold", Form::kCount},
    {"compactor.initiator.failed.retry.time", "compactor.failed_retry", Form::kDays},
    {"compactor.worker.pool.timeout", "compactor.pool_timeout", Form::kHours},
    {"compactor.cleaner.on", "cleaner.enabled", Form::kSwitch},
    {"compactor.cleaner.run.interval", "cleaner.interval", Form::kMilliseconds},
    {"compactor.cleaner.retry.maxattempts", "cleaner.retry_max", Form::kCount},
    {"compactor.cleaner.retry.retentionTime", "cleaner.retry_base", Form::kSeconds},
    {"compactor.history.retention.succeeded", "history.succeeded", Form::kCount},
    {"compactor.history.retention.failed", "history.failed", Form::kCount},
    {"compactor.history.retention.refused", "history.refused", Form::kCount},
    {"compactor.history.retention.didnotinitiate", "history.not_initiated", Form::kCount},
    {"compactor.history.retention.attempted", "history.not_initiated", Form::kCount},
    {"compactor.history.retention.timeout", "history.max_age", Form::kDays},
    {"event.db.listener.timetolive", "notifications.retention", Form::kDays},
    {"cluster.delegation.token.renew-interval", "delegation.renew_interval", Form::kDays},
    {"cluster.delegation.token.max-lifetime", "delegation.max_lifetime", Form::kDays},
};

absl::Status Invalid(const std::string& message) {
  return MakeError(ErrorReason::kInvalidRequest, message);
}

// The last definition of a name counts.
absl::StatusOr<std::map<std::string, std::string>> ReadProperties(const std::string& text) {
  pugi::xml_document document;
  if (const pugi::xml_parse_result result = document.load_buffer(text.data(), text.size());
      !result) {
    const auto line = std::ranges::count(text.substr(0, result.offset), '\n') + 1;
    return Invalid(fmt::format("line {}: {}", line, result.description()));
  }
  const pugi::xml_node root = document.child("configuration");
  if (!root) return Invalid("expected a <configuration> element, as in hive-site.xml");
  std::map<std::string, std::string> properties;
  for (const pugi::xml_node& node : root.children()) {
    if (std::string_view{node.name()}.ends_with("include"))
      return Invalid("includes are not followed; convert each file by itself");
    const auto field = [&node](const char* name) {
      return std::string(TrimBlanks(node.attribute(name).as_string(node.child_value(name))));
    };
    if (!field("value").empty()) properties[field("name")] = field("value");
  }
  return properties;
}

// The value of ${name}: another property, or with "env." or "env:" a variable of the environment.
std::optional<std::string> LookUpVariable(const std::string& name,
                                          const std::map<std::string, std::string>& properties) {
  if (!name.starts_with("env.") && !name.starts_with("env:")) {
    const auto found =
        properties.find(name.starts_with("hiveconf:") ? name.substr(name.find(':') + 1) : name);
    return found == properties.end() ? std::nullopt : std::optional(found->second);
  }
  // As in a shell, NAME-default applies if it is unset, and NAME:-default also if it is empty.
  const size_t dash = name.find('-');
  std::string variable = name.substr(0, dash).substr(std::string_view("env.").size());
  const bool needs_text = variable.ends_with(':');
  if (needs_text) variable.pop_back();
  const char* value =
      std::getenv(variable.c_str());  // NOLINT(concurrency-mt-unsafe): nothing sets it
  if (value != nullptr && (*value != '\0' || !needs_text)) return value;
  return dash == name.npos ? std::nullopt : std::optional(name.substr(dash + 1));
}

// Innermost first. It stops at a variable without a value, and after as many steps as Hadoop.
std::string ExpandVariables(std::string value,
                            const std::map<std::string, std::string>& properties) {
  constexpr int kMaxSteps = 20;
  for (int step = 0; step < kMaxSteps; ++step) {
    const size_t end = value.find('}', value.find("${"));
    if (end == value.npos) break;
    const size_t start = value.rfind("${", end);
    const auto found = LookUpVariable(value.substr(start + 2, end - start - 2), properties);
    if (!found) break;
    value.replace(start, end + 1 - start, *found);
  }
  return value;
}

absl::Status CheckLockManager(const std::map<std::string, std::string>& properties) {
  const auto named = [&](const char* key) {
    const auto found = properties.find(key);
    const std::string name =
        found == properties.end() ? "" : ExpandVariables(found->second, properties);
    return name.substr(name.rfind('.') + 1);
  };
  // With DbTxnManager, Hive ignores hive.lock.manager, which most files leave at ZooKeeper.
  const std::string manager = named("hive.txn.manager");
  const std::string locks = named("hive.lock.manager");
  if (manager == "DbTxnManager" || (manager.empty() && (locks.empty() || locks == "DbLockManager")))
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kNotSupported,
      fmt::format(
          "this Hive keeps its locks with {}{}. Skep replaces DbTxnManager, and cannot "
          "share locks with ZooKeeper or an "
          "in-memory manager; set hive.txn.manager to DbTxnManager, or remove both settings",
          Printable(locks.empty() ? "ZooKeeperHiveLockManager" : locks),
          manager.empty() ? "" : " (" + Printable(manager) + ")"));
}

std::optional<std::string> ConvertDuration(const std::string& value, Form form) {
  const size_t digits = std::min(value.find_first_not_of("0123456789"), value.size());
  std::string unit = AsciiLower(TrimBlanks(value.substr(digits)));
  if (unit.empty() || unit == "l")
    unit = form == Form::kSeconds ? "s"
           : form == Form::kHours ? "h"
           : form == Form::kDays  ? "d"
                                  : "ms";
  constexpr std::pair<std::string_view, std::string_view> kUnits[] = {
      {"ms", "msec"}, {"s", "sec"}, {"m", "min"}, {"h", "hour"}, {"d", "day"}};
  for (const auto& [symbol, word] : kUnits) {
    if (digits > 0 && (unit == symbol || unit.starts_with(word)))
      return fmt::format("\"{}{}\"", value.substr(0, digits), symbol);
  }
  return std::nullopt;
}

// As TOML.
std::optional<std::string> ConvertValue(std::string value, Form form) {
  switch (form) {
    case Form::kCount:
      return ParseInt64(value).value_or(-1) >= 0 ? std::optional(std::to_string(*ParseInt64(value)))
                                                 : std::nullopt;
    case Form::kFraction:
      if (value.ends_with('f')) value.pop_back();
      return ParseDouble(value) ? std::optional(Json(*ParseDouble(value)).dump()) : std::nullopt;
    case Form::kSwitch:
      value = AsciiLower(value);
      return value == "true" || value == "false" ? std::optional(value) : std::nullopt;
    case Form::kPath:
      return fs::NormalizeLocation(value).ok()
                 ? std::optional(Json(fs::AbsoluteLocation("", value)).dump())
                 : std::nullopt;
    default:
      return ConvertDuration(value, form);
  }
}

// A duration of zero turns two settings off, and is out of range for the others.
bool IsForbiddenZero(const std::string& toml, std::string_view key) {
  const bool zero = toml.starts_with("\"0") && toml.find_first_of("123456789") == toml.npos;
  return zero && key != "compactor.aborted_age_threshold" && key != "compactor.failed_retry";
}

std::string_view WithoutPrefix(std::string_view name) {
  for (const std::string_view prefix : {"hive.", "metastore."}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  return name;
}

// What protects Hive's metastore must protect Skep too. Where Hive's files cannot serve, skepd does
// not start until those that are named here exist.
void ConvertSecurity(Run& run,
                     const std::map<std::string, std::string>& properties,
                     std::map<std::string_view, std::string>& settings) {
  std::map<std::string, std::string> values;
  for (const auto& [name, written] : properties)
    values[AsciiLower(WithoutPrefix(name))] = ExpandVariables(written, properties);
  const auto is_on = [&](const char* name) {
    return !values[name].empty() && !AsciiEqualsIgnoreCase(values[name], "false");
  };
  const std::string login = AsciiLower(values["authentication"]);
  const bool has_passwords =
      !login.empty() && login != "kerberos" && login != "nosasl" && login != "none";
  if (is_on("sasl.enabled") || login == "kerberos") {
    const std::string& keytab = values["kerberos.keytab.file"];
    const bool is_known = keytab.starts_with('/') && keytab.find("${") == keytab.npos;
    settings["thrift.keytab"] = Json(is_known ? keytab : "/etc/skep/hive.keytab").dump();
    if (!is_known) run.Warn("Hive needs Kerberos; copy its keytab to /etc/skep/hive.keytab");
  }
  if (is_on("use.ssl")) {
    settings["tls.cert_file"] = R"("/etc/skep/server.crt")";
    settings["tls.key_file"] = R"("/etc/skep/server.key")";
    run.Warn(
        "Hive uses SSL; export the certificate and the key from its key store in PEM, as "
        "/etc/skep/server.crt and /etc/skep/server.key");
  }
  if (has_passwords) {
    settings["auth.enabled"] = "true";
    run.Warn(fmt::format(
        "Skep has no {} login; set thrift.keytab or tls.client_ca_file, and grant roles",
        Printable(values["authentication"])));
  }
}

// By Skep's key. As in Hive, a name that starts with "metastore." wins; it sorts last.
std::map<std::string_view, std::string> ConvertProperties(
    Run& run, const std::map<std::string, std::string>& properties) {
  std::map<std::string_view, std::string> converted;  // by Equivalent::hive
  for (const auto& [name, written] : properties) {
    const std::string value = ExpandVariables(written, properties);
    const std::string_view stem = WithoutPrefix(name);
    const auto* known = std::ranges::find(kEquivalents, stem, &Equivalent::hive);
    if (known == std::end(kEquivalents)) {
      const bool related = stem.starts_with("compactor.") || stem.starts_with("txn.");
      if (related && stem != "txn.manager") run.Warn(name + " has no equivalent");
    } else if (value.find("${") != value.npos) {
      run.Warn(
          fmt::format("{} = {} has a variable that is undefined or refers to itself; define it in "
                      "the file, or set {} yourself",
                      name,
                      written,
                      known->skep));
    } else if (const std::optional<std::string> toml = ConvertValue(value, known->form);
               toml && !IsForbiddenZero(*toml, known->skep)) {
      converted[known->hive] = *toml;
    } else {
      run.Warn(
          fmt::format("{} = {} cannot be converted; set {} yourself", name, value, known->skep));
    }
  }
  std::map<std::string_view, std::string> settings;
  for (const auto& [hive, skep, form] : kEquivalents) {
    if (!converted.contains(hive)) continue;
    std::string& value = settings[skep];
    if (form != Form::kPath) value.clear();
    if (!value.empty()) value += ", ";
    value += converted[hive];
  }
  ConvertSecurity(run, properties, settings);
  return settings;
}

// What skepd would leave undone with this setting. Empty: nothing.
std::string_view WhatIsTurnedOff(std::string_view key, std::string_view value) {
  if (key == "compactor.workers" && value == "0")
    return "compact nothing without a separate `skepd worker`";
  if (value != "false") return {};
  return key == "initiator.enabled" ? "compact nothing unless asked to"
                                    : "never remove the files that a compaction replaces";
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ConvertConfig& options) {
  SKEP_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(options.file, "a hive-site.xml"));
  if (DetectUtf16(text) == nullptr && !IsValidUtf8(text))
    run.Warn(Printable(options.file) + " is not in UTF-8; check the values that are not ASCII");
  const auto properties = ReadProperties(text);
  SKEP_RETURN_IF_ERROR(
      Annotate(properties.ok() ? CheckLockManager(*properties) : properties.status(),
               Printable(options.file)));
  std::ostream& out =
      run.io().out
      << "# Converted from Hive's configuration. Check it with `skepd --check-config`.\n";
  std::string_view section;
  for (const auto& [key, value] : ConvertProperties(run, *properties)) {
    const size_t dot = key.find('.');
    if (std::exchange(section, key.substr(0, dot)) != key.substr(0, dot))
      out << "\n[" << section << "]\n";
    out << key.substr(dot + 1) << " = " << (key == "warehouse.roots" ? "[" + value + "]" : value)
        << "\n";
    if (const std::string_view undone = WhatIsTurnedOff(key, value); !undone.empty()) {
      run.Warn(fmt::format(
          "with {} = {}, skepd would {}; remove that line if Hive did this on another host",
          key,
          value,
          undone));
    }
  }
  return kDone;
}

}  // namespace skep::cli
