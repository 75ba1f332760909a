#pragma once

// The check of an output before it is installed. Its row ids are read back and compared with what
// the inputs call for, which is worked out without the stripe plan or the merge.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/survey.h"
#include "storage/fs/caching_file_system.h"

namespace skep::compact {

// The valid events of `files`, less the rows that a valid event of `deletes` names. `deletes` may
// be null, and then nothing is read.
absl::StatusOr<KeyDigest> ExpectedEvents(fs::FileSystem& fs,
                                         const std::vector<SurveyedFile>& files,
                                         const SurveyedFile* deletes,
                                         const WriteIdSnapshot& write_ids,
                                         const Action& poll);

// The events of an output; none if there is no file. They must be in order, and all of its bucket
// and of its directory's kind. Errors: kInternal naming the file and what is wrong; those of
// `poll`.
absl::StatusOr<KeyDigest> WrittenEvents(fs::FileSystem& fs,
                                        const table::SourceFile& output,
                                        const Action& poll);

// Errors: kInternal naming the file.
absl::Status VerifyOutput(const std::string& path,
                          const KeyDigest& written,
                          const KeyDigest& expected);

// Prepares WrittenEvents of a remote file, which would else wait for one request for each stripe.
// The file keeps the bytes after a footer too, among which are the next stripe's row ids.
absl::Status FetchStripeFooters(fs::CachingFileSystem& fs, const std::string& path);

}  // namespace skep::compact
