#include "storage/remote/hadoop_config.h"

#include <unistd.h>

#include <set>

#include <fmt/format.h>
#include <pugixml.hpp>

#include "storage/base/environment.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix/posix_file_system.h"
#include "storage/model/errors.h"

namespace skep::fs::remote {
namespace {

struct HostPort {
  std::string_view host;
  std::string_view port;
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

HostPort SplitAddress(std::string_view address, std::string_view default_port) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos || address.ends_with(']')) return {address, default_port};
  return {address.substr(0, colon), address.substr(colon + 1)};
}

HostPort SplitRpcAddress(std::string_view address) { return SplitAddress(address, "8020"); }

std::vector<std::string> ListProperty(const HadoopConfig& config, const std::string& name) {
  const std::string text = HadoopProperty(config, name);
  std::vector<std::string> items;
  for (const std::string_view item : SplitText(text, ',')) {
    if (!TrimBlanks(item).empty()) items.emplace_back(TrimBlanks(item));
  }
  return items;
}

// The suffixes of the address properties of a nameservice: ".NAME.nn1" and so on, or ".NAME".
std::vector<std::string> NameNodeSuffixes(const HadoopConfig& config, std::string_view service) {
  std::vector<std::string> suffixes;
  for (const std::string& id : ListProperty(config, fmt::format("dfs.ha.namenodes.{}", service))) {
    suffixes.push_back(fmt::format(".{}.{}", service, id));
  }
  if (suffixes.empty()) suffixes.push_back(fmt::format(".{}", service));
  return suffixes;
}

std::string RpcAddress(const HadoopConfig& config, const std::string& suffix) {
  std::string address = HadoopProperty(config, "dfs.namenode.rpc-address" + suffix);
  if (!address.empty() || !suffix.empty()) return address;
  const std::string default_fs = HadoopProperty(config, "fs.defaultFS");
  return std::string(SplitUri(default_fs).value_or(Uri()).authority);
}

// The suffix under which the NameNode with this RPC address is configured, if it is.
std::optional<std::string> FindSuffix(const HadoopConfig& config, std::string_view rpc_address) {
  std::vector<std::string> suffixes = {""};
  for (const std::string& service : ListProperty(config, "dfs.nameservices")) {
    for (const std::string& suffix : NameNodeSuffixes(config, service)) suffixes.push_back(suffix);
  }
  for (const std::string& suffix : suffixes) {
    const std::string configured = RpcAddress(config, suffix);
    if (SplitRpcAddress(configured) == SplitRpcAddress(rpc_address)) return suffix;
  }
  return std::nullopt;
}

// As in Hadoop, a later property replaces an earlier one unless that is final. Mount tables are
// usually kept in an included file.
class HadoopConfigReader {
 public:
  absl::Status AddFile(const std::string& path, int depth) {
    constexpr int64_t kMaxConfigBytes = 16 << 20;
    PosixFileSystem local;
    const absl::StatusOr<std::string> text = ReadSmallFile(local, path, kMaxConfigBytes);
    if (!text.ok()) return IgnoreNotFound(text.status());
    pugi::xml_document document;
    const pugi::xml_parse_result parsed = document.load_buffer(text->data(), text->size());
    if (parsed) return AddChildren(document.root(), path, depth);
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} is not valid XML at byte {}: {}; correct it, or set "
                                 "HADOOP_CONF_DIR to another directory",
                                 Printable(path),
                                 parsed.offset,
                                 parsed.description()),
                     {{"path", path}});
  }

  const HadoopConfig& config() const { return config_; }

 private:
  absl::Status AddChildren(pugi::xml_node parent, const std::string& path, int depth) {
    constexpr int kMaxIncludeDepth = 12;  // ends a cycle of includes
    if (depth > kMaxIncludeDepth) return absl::OkStatus();
    for (const pugi::xml_node item : parent.children()) {
      std::string_view element = item.name();
      element.remove_prefix(element.find(':') + 1);
      const std::string file = AbsoluteLocation(ParentPath(path), item.attribute("href").value());
      if (element == "property") {
        AddProperty(item);
      } else if (element == "include" && !IsUri(file) && ::access(file.c_str(), R_OK) == 0) {
        SKEP_RETURN_IF_ERROR(AddFile(file, depth + 1));
      } else {  // such as the fallback of an include; some are secrets that only a service may read
        SKEP_RETURN_IF_ERROR(AddChildren(item, path, depth + 1));
      }
    }
    return absl::OkStatus();
  }

  void AddProperty(pugi::xml_node property) {
    const auto field = [&](const char* name) -> std::string_view {
      const std::string_view text = property.child_value(name);
      return text.empty() ? property.attribute(name).value() : text;
    };
    const std::string name(TrimBlanks(field("name")));
    const bool has_value = !field("value").empty() || property.attribute("value");
    if (has_value && !final_.contains(name)) config_[name] = TrimBlanks(field("value"));
    if (field("final") == "true") final_.insert(name);
  }

  HadoopConfig config_;
  std::set<std::string> final_;
};

}  // namespace

absl::StatusOr<HadoopConfig> ReadHadoopConfig(const std::string& dir) {
  HadoopConfigReader reader;
  for (const char* name : {"core-site.xml", "hdfs-site.xml"})
    SKEP_RETURN_IF_ERROR(reader.AddFile(JoinPath(dir, name), 0));
  return reader.config();
}

absl::StatusOr<HadoopConfig> ReadHadoopConfig() {
  const std::string dir = FirstVariable({"HADOOP_CONF_DIR"});
  return ReadHadoopConfig(dir.empty() ? "/etc/hadoop/conf" : dir);
}

std::string HadoopProperty(const HadoopConfig& config, const std::string& name) {
  constexpr int kMaxExpansions = 20;  // as in Hadoop
  const auto found = config.find(name);
  std::string value = found == config.end() ? "" : found->second;
  for (int i = 0; i < kMaxExpansions; ++i) {
    const size_t begin = value.find("${");
    const size_t end = value.find('}', begin);
    if (end == std::string::npos) break;
    const auto other = config.find(value.substr(begin + 2, end - begin - 2));
    if (other == config.end()) break;
    value.replace(begin, end + 1 - begin, other->second);
  }
  return value;
}

absl::StatusOr<std::vector<std::string>> FindNameNodes(const HadoopConfig& config, const Uri& uri) {
  const bool tls = uri.scheme == "swebhdfs" ||
                   (uri.scheme == "hdfs" &&
                    AsciiEqualsIgnoreCase(HadoopProperty(config, "dfs.http.policy"), "HTTPS_ONLY"));
  const std::string protocol = tls ? "https" : "http";
  const std::string property = fmt::format("dfs.namenode.{}-address", protocol);
  // A server may be configured to listen on all interfaces.
  const auto url = [&](std::string_view address, std::string_view rpc_address) {
    auto [host, port] = SplitAddress(address, tls ? "9871" : "9870");
    if (host.empty() || host == "0.0.0.0") host = SplitRpcAddress(rpc_address).host;
    return host.empty() ? "" : fmt::format("{}://{}:{}", protocol, host, port);
  };

  std::vector<std::string> urls;
  if (std::ranges::count(ListProperty(config, "dfs.nameservices"), uri.authority) > 0) {
    for (const std::string& suffix : NameNodeSuffixes(config, uri.authority)) {
      urls.push_back(url(HadoopProperty(config, property + suffix), RpcAddress(config, suffix)));
      if (!urls.back().empty()) continue;
      return MakeError(ErrorReason::kInvalidRequest,
                       fmt::format("the nameservice {} lacks an address; set {} in hdfs-site.xml",
                                   uri.authority,
                                   Printable(property + suffix)),
                       {{"field", property + suffix}});
    }
  } else if (uri.scheme == "hdfs") {
    const std::optional<std::string> suffix = FindSuffix(config, uri.authority);
    urls.push_back(url(suffix ? HadoopProperty(config, property + *suffix) : "", uri.authority));
  } else {
    urls.push_back(url(uri.authority, uri.authority));
  }
  return urls;
}

std::string FindDataPort(const HadoopConfig& config) {
  const std::string address = HadoopProperty(config, "dfs.datanode.address");
  const std::string_view port = SplitAddress(address, "").port;
  return std::string(ParseInt64(port) ? port : "9866");
}

}  // namespace skep::fs::remote
