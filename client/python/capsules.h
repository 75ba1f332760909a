#pragma once

// Record batches to and from the Arrow PyCapsule interface. The module has its own copy of Arrow
// C++, so no Arrow object may cross to Python in any other form. All of this needs the GIL.

#include <memory>

#include <arrow/record_batch.h>
#include <nanobind/nanobind.h>

namespace skep::python {

// The class of the module that offers a batch to Python.
struct Batch {
  std::shared_ptr<arrow::RecordBatch> rows;
};

// Calls `batch.__arrow_c_array__()`. The result shares the producer's buffers.
std::shared_ptr<arrow::RecordBatch> ImportBatch(nanobind::handle batch);

// The schema and array capsules that `__arrow_c_array__` returns.
nanobind::tuple ExportBatch(const arrow::RecordBatch& batch);

}  // namespace skep::python
