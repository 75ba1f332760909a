#include "server/thrift/handler.h"

#include <utility>

#include <thrift/TApplicationException.h>

#include "server/thrift/methods/activity_methods.h"
#include "server/thrift/methods/alter_methods.h"
#include "server/thrift/methods/connection_methods.h"
#include "server/thrift/methods/constraint_methods.h"
#include "server/thrift/methods/database_methods.h"
#include "server/thrift/methods/function_methods.h"
#include "server/thrift/methods/lock_methods.h"
#include "server/thrift/methods/partition_lookups.h"
#include "server/thrift/methods/partition_methods.h"
#include "server/thrift/methods/statistics_methods.h"
#include "server/thrift/methods/table_lookups.h"
#include "server/thrift/methods/table_methods.h"
#include "server/thrift/methods/transaction_methods.h"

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
                      public PartitionLookups,
                      public PartitionMethods,
                      public StatisticsMethods,
                      public TableLookups,
                      public TableMethods,
                      public TransactionMethods {
 public:
  explicit Handler(Caller& caller)
      : ActivityMethods(caller),
        AlterMethods(caller),
        ConnectionMethods(caller),
        ConstraintMethods(caller),
        DatabaseMethods(caller),
        FunctionMethods(caller),
        LockMethods(caller),
        PartitionLookups(caller),
        PartitionMethods(caller),
        StatisticsMethods(caller),
        TableLookups(caller),
        TableMethods(caller),
        TransactionMethods(caller) {}
};

class Processor final : public hive::MetastoreServiceProcessor {
 public:
  explicit Processor(std::unique_ptr<Caller> caller)
      : MetastoreServiceProcessor(std::make_shared<Handler>(*caller)), caller_(std::move(caller)) {}

 private:
  bool dispatchCall(TProtocol* in,
                    TProtocol* out,
                    const std::string& method,
                    int32_t sequence,
                    void* context) override {
    try {
      return MetastoreServiceProcessor::dispatchCall(in, out, method, sequence, context);
    } catch (const LeftToClient& left) {
      out->writeMessageBegin(method, apache::thrift::protocol::T_EXCEPTION, sequence);
      TApplicationException(TApplicationException::UNKNOWN_METHOD, left.reason).write(out);
      out->writeMessageEnd();
      out->getTransport()->flush();
      return true;
    } catch (const HangUp&) {
      return false;
    }
  }

  const std::unique_ptr<Caller> caller_;
};

}  // namespace

std::shared_ptr<apache::thrift::TProcessor> MakeProcessor(std::unique_ptr<Caller> caller) {
  return std::make_shared<Processor>(std::move(caller));
}

}  // namespace skep::thrift
