#include "client/python/shared_write.h"

#include <string>
#include <vector>

#include <arrow/record_batch.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/vector.h>

#include "client/python/capsules.h"
#include "client/python/handle.h"
#include "client/sql/constraint_evaluator.h"
#include "client/table/shared_write.h"
#include "skep/stream_writer.h"

namespace skep::python {
namespace {

using SharedHandle = Handle<client::SharedWrite>;
using TaskHandle = Handle<client::TaskWriter>;

SharedHandle OpenSharedWrite(const Handle<client::Transaction>& txn,
                             const std::string& table,
                             client::WriteKind kind) {
  return SharedHandle(
      Check(client::SharedWrite::Open(txn->core(), Check(ParseTableName(table)), kind)));
}

void FinishSharedWrite(const SharedHandle& write,
                       const std::vector<std::string>& results,
                       bool all_partitions) {
  if (all_partitions) Check(write->TruncateAllPartitions());
  Check(write->Finish(results));
}

void MovePosition(const Handle<client::Transaction>& txn,
                  const std::string& table,
                  const std::string& source,
                  const std::string& from,
                  const std::string& to) {
  Check(txn->CompareAndSetCommitProperty(
      Check(ParseTableName(table)), client::SourcePositionKey(source), from, to));
}

TaskHandle OpenTask(const std::string& ticket, int64_t task) {
  return TaskHandle(Check(client::TaskWriter::Open(ticket, task, sql::OpenConstraintEvaluator)));
}

void InsertInTask(const TaskHandle& task, nanobind::handle batch) {
  const auto rows = ImportBatch(batch);
  const nanobind::gil_scoped_release unlocked;
  Check(task->Insert(*rows));
}

}  // namespace

void DefineSharedWrite(nanobind::module_& module) {
  nanobind::class_<SharedHandle>(module, "SharedWrite")
      .def("ticket", [](const SharedHandle& write) { return std::string(write->ticket()); })
      .def("finish", FinishSharedWrite, Unlocked())
      .def("close", &SharedHandle::Close, Unlocked());
  nanobind::class_<TaskHandle>(module, "TaskWriter")
      .def("insert", InsertInTask)
      .def(
          "finish", [](const TaskHandle& task) { return Check(task->Finish()); }, Unlocked())
      .def("close", &TaskHandle::Close, Unlocked());
  module.def("open_shared_write", OpenSharedWrite, Unlocked());
  module.def("move_position", MovePosition, Unlocked());
  module.def("open_task", OpenTask, Unlocked());
}

}  // namespace skep::python
