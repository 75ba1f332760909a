// Session::Call and Session::List: calls by name, with messages in protobuf's JSON mapping.

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "client/session/message_json.h"
#include "client/session/session_impl.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"
#include "proto/skep/v1/compaction_service.pb.h"
#include "proto/skep/v1/lock_service.pb.h"
#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::client {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FileDescriptor;
using google::protobuf::Message;
using google::protobuf::MethodDescriptor;

// One call about to be made.
struct Prepared {
  std::string path;
  std::shared_ptr<Message> request;
  std::shared_ptr<Message> response;
};

std::shared_ptr<Message> NewMessage(const Descriptor* type) {
  return std::shared_ptr<Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

// Named file by file: generated code that nothing refers to is not linked.
const MethodDescriptor* FindMethod(std::string_view name) {
  const FileDescriptor* files[] = {v1::GetStatusRequest::descriptor()->file(),
                                   v1::EnqueueCompactionRequest::descriptor()->file(),
                                   v1::AcquireLocksRequest::descriptor()->file(),
                                   v1::CreateTableRequest::descriptor()->file(),
                                   v1::OpenTransactionsRequest::descriptor()->file()};
  const std::string full = "skep.v1." + std::string(name);
  for (const FileDescriptor* file : files) {
    for (int i = 0; i < file->service_count(); ++i) {
      for (int j = 0; j < file->service(i)->method_count(); ++j) {
        const MethodDescriptor* method = file->service(i)->method(j);
        if (method->full_name() == full) return method;
      }
    }
  }
  return nullptr;
}

absl::StatusOr<Prepared> Prepare(std::string_view name, std::string_view request_json) {
  const MethodDescriptor* method = FindMethod(name);
  if (method == nullptr) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "there is no method " + Printable(name) +
                         "; they are SERVICE.METHOD, for example "
                         "AdminService.GetStatus",
                     {{"field", "method"}});
  }
  Prepared prepared;
  prepared.path = fmt::format("/{}/{}", method->service()->full_name(), method->name());
  prepared.request = NewMessage(method->input_type());
  prepared.response = NewMessage(method->output_type());
  SKEP_RETURN_IF_ERROR(MessageFromJson(request_json, name, prepared.request.get()));
  return prepared;
}

}  // namespace

absl::StatusOr<std::string> Session::Call(const std::string& method, const std::string& request) {
  SKEP_ASSIGN_OR_RETURN(Prepared call, Prepare(method, request));
  impl_->AwaitBackgroundCommits();
  SKEP_RETURN_IF_ERROR(
      impl_->caller().Call(call.path, call.request, call.response, impl_->CallDeadline()));
  return MessageToJson(*call.response);
}

absl::StatusOr<std::string> Session::List(const std::string& method, const std::string& request) {
  SKEP_ASSIGN_OR_RETURN(Prepared call, Prepare(method, request));
  SKEP_RETURN_IF_ERROR(impl_->ListPages(call.path, call.request, /*limit=*/0, *call.response));
  return MessageToJson(*call.response);
}

}  // namespace skep::client
