#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>
#include <google/protobuf/message.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/channel_arguments.h>

#include "storage/model/credentials.h"

namespace skep::wire {

// Channels to the active one of several daemons. Thread-safe.
//
// With one address it is just those channels. With more, a thread for each address asks FindActive:
// often after a call has failed, and once a second while calls are running, since a daemon that is
// paused or cut off fails no call. When another daemon answers, the running calls end with
// UNAVAILABLE and new ones go there.
class Connection {
 public:
  // `endpoints` is a list as for SplitEndpoints. Waits up to two seconds for a daemon to answer.
  // Errors: those of ResolveCredentials.
  static absl::StatusOr<std::shared_ptr<Connection>> Open(const std::string& endpoints,
                                                          const Credentials& credentials,
                                                          const grpc::ChannelArguments& arguments,
                                                          int channels = 1);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Ties one call to the daemon that is active now, and names this release in it. The call must use
  // a CheckedPath. Both arguments must outlive this.
  class Call {
   public:
    Call(Connection& connection, grpc::ClientContext& context, int channel = 0);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
    // Takes the call's status from gRPC, and returns the one to report. CANCELLED becomes
    // UNAVAILABLE, so this is not for a call that its caller has cancelled. An unknown path becomes
    // kDaemonTooOld.
    grpc::Status Finish(const grpc::Status& status);

   private:
    friend class Connection;
    Connection& connection_;
    grpc::ClientContext& context_;
    std::shared_ptr<grpc::Channel> channel_;
    size_t address_ = 0;
    bool abandoned_ = false;  // guarded by the connection's mutex
  };

 private:
  struct Address {
    std::string endpoint;
    Credentials credentials;
  };
  struct Answer {
    grpc::Status status;
    std::shared_ptr<grpc::Channel> channel;
    uint64_t store_id = 0;
    int64_t epoch = 0;
  };

  Connection(std::vector<Address> addresses, const grpc::ChannelArguments& arguments, int channels);
  std::shared_ptr<grpc::Channel> NewChannel(size_t address) const;
  void KeepAsking(size_t address) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns false when the connection is closing.
  bool AwaitTurn(size_t address) ABSL_LOCKS_EXCLUDED(mutex_);
  Answer Ask(size_t address) ABSL_LOCKS_EXCLUDED(mutex_);
  void Consider(size_t address, const Answer& answer) ABSL_LOCKS_EXCLUDED(mutex_);
  void Use(size_t address, std::shared_ptr<grpc::Channel> first)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::vector<Address> addresses_;
  const grpc::ChannelArguments arguments_;
  absl::Mutex mutex_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_ ABSL_GUARDED_BY(mutex_);
  size_t current_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t store_id_ ABSL_GUARDED_BY(mutex_) = 0;  // 0: not known yet
  int64_t epoch_ ABSL_GUARDED_BY(mutex_) = 0;
  // When a call last failed; unset once a daemon has answered since.
  std::optional<std::chrono::steady_clock::time_point> failed_ ABSL_GUARDED_BY(mutex_);
  std::set<Call*> calls_ ABSL_GUARDED_BY(mutex_);
  std::set<grpc::ClientContext*> questions_ ABSL_GUARDED_BY(mutex_);
  std::set<size_t> asked_ ABSL_GUARDED_BY(mutex_);
  std::set<size_t> strangers_ ABSL_GUARDED_BY(mutex_);  // addresses that serve another store
  bool closing_ ABSL_GUARDED_BY(mutex_) = false;
  absl::CondVar changed_;
  std::vector<std::thread> threads_;
};

// The call ended before there was a connection to send it on. gRPC tells only by its text; if that
// ever changes the answer is "maybe", which costs an extra question for the outcome and nothing
// else.
bool FailedBeforeSending(const grpc::Status& status);

// Makes one unary call and waits for it.
grpc::Status CallAndWait(const std::shared_ptr<grpc::Channel>& channel,
                         grpc::ClientContext& context,
                         const std::string& path,
                         const google::protobuf::Message& request,
                         google::protobuf::Message* response);

}  // namespace skep::wire
