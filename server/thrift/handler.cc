#include "server/thrift/handler.h"

#include <utility>

#include "proto/hive/cloudera.h"
#include "server/thrift/methods/activity_methods.h"
#include "server/thrift/methods/alter_methods.h"
#include "server/thrift/methods/connection_methods.h"
#include "server/thrift/methods/constraint_methods.h"
#include "server/thrift/methods/database_methods.h"
#include "server/thrift/methods/function_methods.h"
#include "server/thrift/methods/lock_methods.h"
#include "server/thrift/methods/notification_methods.h"
#include "server/thrift/methods/partition_lookups.h"
#include "server/thrift/methods/partition_methods.h"
#include "server/thrift/methods/statistics_methods.h"
#include "server/thrift/methods/table_lookups.h"
#include "server/thrift/methods/table_methods.h"
#include "server/thrift/methods/token_methods.h"
#include "server/thrift/methods/transaction_methods.h"
#include "server/thrift/methods/view_methods.h"
#include "server/thrift/unserved_methods.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

using apache::thrift::TApplicationException;
using apache::thrift::protocol::TProtocol;

class Handler final : public ActivityMethods,
                      public AlterMethods,
                      public ConnectionMethods,
                      public ConstraintMethods,
                      public DatabaseMethods,
                      public FunctionMethods,
                      public LockMethods,
                      public NotificationMethods,
                      public PartitionLookups,
                      public PartitionMethods,
                      public StatisticsMethods,
                      public TableLookups,
                      public TableMethods,
                      public TokenMethods,
                      public TransactionMethods,
                      public ViewMethods {
 public:
  Handler(Caller& caller, Backend& backend)
      : ActivityMethods(caller),
        AlterMethods(caller),
        ConnectionMethods(caller),
        ConstraintMethods(caller),
        DatabaseMethods(caller),
        FunctionMethods(caller),
        LockMethods(caller),
        NotificationMethods(caller, backend),
        PartitionLookups(caller),
        PartitionMethods(caller),
        StatisticsMethods(caller),
        TableLookups(caller),
        TableMethods(caller),
        TokenMethods(caller, backend),
        TransactionMethods(caller),
        ViewMethods(caller) {}
};

class Processor final : public hive::MetastoreServiceProcessor {
 public:
  Processor(std::unique_ptr<Caller> caller, Backend& backend)
      : MetastoreServiceProcessor(std::make_shared<Handler>(*caller, backend)),
        caller_(std::move(caller)),
        backend_(backend) {}

 private:
  bool dispatchCall(TProtocol* in,
                    TProtocol* out,
                    const std::string& method,
                    int32_t sequence,
                    void* context) override {
    if (const absl::Status admitted = backend_.Admit(caller_->peer(), method); !admitted.ok()) {
      SkipArguments(*in);
      RefuseMethod(method,
                   sequence,
                   "UNAUTHENTICATED: " + MessageOf(admitted),
                   *out,
                   TApplicationException::UNSUPPORTED_CLIENT_TYPE);
      return true;
    }
    UseCatalogAliases(caller_->environment().catalog_aliases);
    if (AnswerUnservedMethod(method, sequence, *in, *out)) return true;
    std::shared_ptr<TProtocol> renumbered;
    if (caller_->environment().serve_cloudera && method == "show_compact") {
      renumbered = hive::WithCdpCompactionFilter(*in);
      in = renumbered.get();
    }
    try {
      return MetastoreServiceProcessor::dispatchCall(in, out, method, sequence, context);
    } catch (const LeftToClient& left) {
      RefuseMethod(method, sequence, left.reason, *out);
      return true;
    } catch (const HangUp&) {
      return false;
    }
  }

  const std::unique_ptr<Caller> caller_;
  Backend& backend_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessor> MakeProcessor(std::unique_ptr<Caller> caller,
                                                          Backend& backend) {
  return std::make_shared<Processor>(std::move(caller), backend);
}

}  // namespace skep::thrift
