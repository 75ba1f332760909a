#pragma once

// The JSON bodies of WebHDFS replies. The parsers accept any bytes, and return no value for a body
// that is not the expected document.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/fs/file_system.h"

namespace skep::fs::remote {

struct HdfsStatus {
  std::string name;
  FileInfo info;
  int mode = 0;
  int64_t id = 0;  // 0 if the server gives none
  std::string owner;
  std::string group = {};
  bool has_acl = false;
};

struct HdfsListing {
  std::vector<DirEntry> entries;  // a file lists itself, without a name
  bool more = false;
};

struct HdfsException {
  std::string name;     // the Java class without its package
  std::string message;  // the first line, without delegation tokens
};

// Of GETFILESTATUS.
std::optional<HdfsStatus> ParseHdfsStatus(std::string_view body);

// Of LISTSTATUS_BATCH or LISTSTATUS.
std::optional<HdfsListing> ParseHdfsListing(std::string_view body);

// Of GETACLSTATUS: entries such as "user:etl:r-x" and "default:group::---".
std::optional<std::vector<std::string>> ParseHdfsAcl(std::string_view body);

// Of any request that failed.
std::optional<HdfsException> ParseHdfsException(std::string_view body);

// Of GETDELEGATIONTOKEN.
std::optional<std::string> ParseHdfsToken(std::string_view body);

// Of /jmx for the bean NameNodeStatus: "active", "standby" or "observer". Empty if the server has
// no such bean.
std::optional<std::string> ParseNameNodeState(std::string_view body);

}  // namespace skep::fs::remote
