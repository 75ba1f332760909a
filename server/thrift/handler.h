#pragma once

#include <memory>

#include <thrift/TProcessor.h>

#include "server/thrift/caller.h"

namespace skep::thrift {

// Answers the calls of one connection.
std::shared_ptr<apache::thrift::TProcessor> MakeProcessor(std::unique_ptr<Caller> caller,
                                                          Backend& backend);

}  // namespace skep::thrift
