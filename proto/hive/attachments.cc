#include "proto/hive/attachments.h"

#include <exception>
#include <memory>

#include <thrift/protocol/TCompactProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "storage/base/text.h"
#include "storage/model/catalog.h"
#include "storage/model/errors.h"

namespace skep::hive {
namespace {

using apache::thrift::transport::TMemoryBuffer;
using CompactProtocol = apache::thrift::protocol::TCompactProtocolT<TMemoryBuffer>;

}  // namespace

std::string StatisticsKey(const std::string& engine, const std::string& column) {
  return kColumnStatisticsAttachment + (engine.empty() ? "hive" : engine) + "/" +
         AsciiLower(column);
}

std::string Encode(const apache::thrift::TBase& value) {
  const auto buffer = std::make_shared<TMemoryBuffer>();
  CompactProtocol protocol(buffer);
  value.write(&protocol);
  return buffer->getBufferAsString();
}

absl::Status DecodeInto(std::string_view bytes, apache::thrift::TBase& value) {
  if (bytes.empty()) return absl::OkStatus();
  const auto size = static_cast<int32_t>(bytes.size());
  // The buffer only reads.
  auto* const data = reinterpret_cast<uint8_t*>(const_cast<char*>(bytes.data()));
  try {
    CompactProtocol protocol(std::make_shared<TMemoryBuffer>(data, size), size, size);
    value.read(&protocol);
    return absl::OkStatus();
  } catch (const std::exception& error) {
    return MakeError(ErrorReason::kInvalidRequest,
                     std::string("an attachment whose key begins with \"hive.\" cannot be read (") +
                         error.what() + "); remove it with UpdateTable or UpdateDatabase");
  }
}

Attachment AttachmentOf(Function function) {
  function.__set_functionName(AsciiLower(function.functionName));
  function.__set_dbName(AsciiLower(function.dbName));
  function.__set_catName("hive");
  return {"", kFunctionPrefix + function.functionName, Encode(function)};
}

Attachment AttachmentOf(const std::string& partition,
                        const std::string& engine,
                        ColumnStatisticsObj column) {
  column.colName = AsciiLower(column.colName);
  return {partition, StatisticsKey(engine, column.colName), Encode(column)};
}

}  // namespace skep::hive
