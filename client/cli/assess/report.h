#pragma once

// An assessment with its conclusions. The summary and the page are made from this JSON, which
// docs/internals/hive.md describes.

#include "client/cli/options.h"
#include "client/cli/output/reply.h"
#include "client/metastore/assessment.h"

namespace skep::cli {

// The paths in `options` are absolute. All text in the result is printable.
Json MakeReport(const client::Assessment& assessment, const Assess& options, Timestamp now);

}  // namespace skep::cli
