#pragma once

#include "skep/ingest.h"
#include "storage/base/warnings.h"

namespace skep::ingest {

struct LoadState;

// The caller's options, as the parsers get them.
struct SourceOptions : InputOptions {
  Warnings warn{on_warning};
  LoadState* load = nullptr;  // set for a RowSource
};

}  // namespace skep::ingest
