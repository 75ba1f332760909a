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
  const std::string message = MessageOf(status);
  const std::string below = std::string(place) + (message.starts_with(field->second) ? "." : ": ");
  field->second.insert(0, std::string(place) + ".");
  return MakeError(ErrorReason::kInvalidRequest, below + message, std::move(metadata));
}

}  // namespace skep
