#pragma once

#include <cstdint>
#include <memory>
#include <random>

#include <arrow/type_fwd.h>

namespace skep::testing {

// Random rows of random types as Arrow's own ORC adapter takes and gives them, with values that are
// awkward for encoders. What the adapter gets wrong (children of null structs, slices, old
// timestamps, unions) is kept out.
std::shared_ptr<arrow::RecordBatch> PlainRows(std::mt19937_64& random, int64_t rows);

}  // namespace skep::testing
