#pragma once

// The check of an output before it is installed. Its row ids are read back and compared with what
// the inputs call for, which is worked out without the stripe plan or the merge.

#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/survey.h"

namespace skep::compact {

// The valid events of `files`, less the rows that a valid event of `deletes` names. `deletes` may
// be null, and then nothing is read.
absl::StatusOr<KeyDigest> ExpectedEvents(fs::FileSystem& fs,
                                         const std::vector<SurveyedFile>& files,
                                         const SurveyedFile* deletes,
                                         const WriteIdSnapshot& write_ids,
                                         const Action& poll);

// The file holds exactly the expected events, in order, all of its bucket and of its directory's
// kind; where none are expected there is no file. Errors: kInternal naming the file and what is
// wrong with it; those of `poll`.
absl::Status VerifyOutput(fs::FileSystem& fs,
                          const table::SourceFile& output,
                          const KeyDigest& expected,
                          const Action& poll);

}  // namespace skep::compact
