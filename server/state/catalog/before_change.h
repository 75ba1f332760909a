#pragma once

#include <functional>
#include <string>

#include "storage/model/ids.h"

namespace skep::state {

// Is called before a database, table or partition may be created, changed or dropped. `table` and
// `scope` name it as in AttachmentRow.
using BeforeChange = std::function<void(TableId table, const std::string& scope)>;

}  // namespace skep::state
