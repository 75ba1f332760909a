#pragma once

#include <memory>

#include <thrift/transport/TSocket.h>

#include "client/hive/connection_options.h"

namespace skep::hive {

// An open, authenticated connection. Its constructor and transport throw Thrift's exceptions.
class Connection {
 public:
  Connection(const ConnectionOptions& options, const Address& address);

  const std::shared_ptr<apache::thrift::transport::TTransport>& transport() { return transport_; }
  // Until this is called replies must be prompt, so that a port of another protocol is noticed.
  void AllowSlowReplies();
  // Between calls: whether the server has closed its end.
  bool IsStale() const;

 private:
  std::shared_ptr<apache::thrift::transport::TSocket> socket_;
  std::shared_ptr<apache::thrift::transport::TTransport> transport_;
};

}  // namespace skep::hive
