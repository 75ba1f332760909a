#pragma once

// The methods of Hive's metastore that endpoint.thrift leaves out. Some get an empty reply, and the
// others a refusal with the reason.

#include <cstdint>
#include <string>

#include <thrift/TApplicationException.h>
#include <thrift/protocol/TProtocol.h>

namespace skep::thrift {

// If `method` is one of them, skips its arguments, replies and returns true.
bool AnswerUnservedMethod(const std::string& method,
                          int32_t sequence,
                          apache::thrift::protocol::TProtocol& in,
                          apache::thrift::protocol::TProtocol& out);

void SkipArguments(apache::thrift::protocol::TProtocol& in);

// Clients do not retry UNKNOWN_METHOD, and some then try another way.
void RefuseMethod(const std::string& method,
                  int32_t sequence,
                  const std::string& message,
                  apache::thrift::protocol::TProtocol& out,
                  apache::thrift::TApplicationException::TApplicationExceptionType type =
                      apache::thrift::TApplicationException::UNKNOWN_METHOD);

}  // namespace skep::thrift
