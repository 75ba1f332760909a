#pragma once

// Fields of replies in the form in which listings show them.

#include <chrono>
#include <optional>
#include <string>

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include "storage/base/clock.h"

namespace skep::wire {

std::string EnumWord(const google::protobuf::EnumDescriptor& type, int number);

// "SHARED_READ" for LOCK_KIND_SHARED_READ. Empty for UNSPECIFIED and for a newer server's value.
template <class Enum>
std::string EnumWord(Enum value) {
  return EnumWord(*google::protobuf::GetEnumDescriptor<Enum>(), value);
}

// "ready for cleaning" for "READY_FOR_CLEANING".
std::string LowerWords(std::string word);

// nullopt if it is not set.
std::optional<Timestamp> TimeOf(const google::protobuf::Timestamp& time);
std::chrono::milliseconds SpanOf(const google::protobuf::Duration& span);

}  // namespace skep::wire
