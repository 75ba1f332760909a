#include "client/python/capsules.h"

#include <arrow/c/abi.h>
#include <arrow/c/bridge.h>

#include "client/python/handle.h"

namespace skep::python {
namespace {

namespace nb = nanobind;

constexpr const char* kSchemaCapsule = "arrow_schema";
constexpr const char* kArrayCapsule = "arrow_array";

void CheckArrow(const arrow::Status& status) {
  if (!status.ok()) Check(MakeError(ErrorReason::kInvalidRequest, status.message()));
}

template <class T>
nb::capsule NewCapsule(const char* name) {
  return nb::capsule(new T{}, name, [](void* pointer) noexcept {
    const std::unique_ptr<T> content(static_cast<T*>(pointer));
    if (content->release != nullptr) content->release(content.get());
  });
}

template <class T>
T* ContentOf(nb::handle capsule, const char* name) {
  void* const content = PyCapsule_GetPointer(capsule.ptr(), name);
  if (content == nullptr) throw nb::python_error();
  return static_cast<T*>(content);
}

}  // namespace

std::shared_ptr<arrow::RecordBatch> ImportBatch(nb::handle batch) {
  const nb::object capsules = batch.attr("__arrow_c_array__")();
  auto* const schema = ContentOf<ArrowSchema>(capsules[0], kSchemaCapsule);
  auto* const array = ContentOf<ArrowArray>(capsules[1], kArrayCapsule);
  auto imported = arrow::ImportRecordBatch(array, schema);
  CheckArrow(imported.status());
  return *std::move(imported);
}

nb::tuple ExportBatch(const arrow::RecordBatch& batch) {
  const nb::capsule schema = NewCapsule<ArrowSchema>(kSchemaCapsule);
  const nb::capsule array = NewCapsule<ArrowArray>(kArrayCapsule);
  CheckArrow(arrow::ExportRecordBatch(batch,
                                      ContentOf<ArrowArray>(array, kArrayCapsule),
                                      ContentOf<ArrowSchema>(schema, kSchemaCapsule)));
  return nb::make_tuple(schema, array);
}

}  // namespace skep::python
