#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include "client/session/transport/transport.h"
#include "proto/wire/connection.h"

namespace skep::client {

// A connection with a client's settings. Each of its channels has a socket of its own, so that a
// heartbeat does not wait behind a large answer.
absl::StatusOr<std::shared_ptr<wire::Connection>> OpenConnection(const std::string& endpoints,
                                                                 const Credentials& credentials,
                                                                 int channels = 1);

// Calls over one channel of a connection. `done` runs on gRPC's threads. Thread-safe.
class GrpcTransport final : public Transport {
 public:
  // `clock` must outlive the transport and run in real time.
  GrpcTransport(std::shared_ptr<wire::Connection> connection, Clock& clock, int channel = 0);
  ~GrpcTransport() override;

  void Call(const std::string& method,
            std::shared_ptr<const google::protobuf::Message> request,
            std::shared_ptr<google::protobuf::Message> response,
            MonoTime deadline,
            Done done) override;

 private:
  struct Pending;
  void Finish(Pending* call, const grpc::Status& status);

  Clock& clock_;
  const std::string client_id_;  // without one all clients would share one client's slots
  const std::shared_ptr<wire::Connection> connection_;
  const int channel_;
  std::atomic<bool> closing_ = false;
  absl::Mutex mutex_;
  std::set<Pending*> pending_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::client
