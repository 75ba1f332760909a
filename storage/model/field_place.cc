#include "storage/model/field_place.h"

#include <string>
#include <utility>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep {

absl::Status Inside(const absl::Status& status, std::string_view place) {
  ErrorMetadata metadata = MetadataOf(status);
  const auto field = metadata.find("field");
  if (ReasonOf(status) != ErrorReason::kInvalidRequest || field == metadata.end()) return status;
  const std::string below = std::string(place) + ".";
  field->second.insert(0, below);
  return MakeError(ErrorReason::kInvalidRequest, below + MessageOf(status), std::move(metadata));
}

}  // namespace skep
