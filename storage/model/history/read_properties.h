#pragma once

#include <string>

#include "storage/model/table.h"

namespace skep {

// One of the properties that decide which values a file gives, and in which the two differ. Empty
// if there is none.
std::string ChangedReadProperty(const Properties& a, const Properties& b);

}  // namespace skep
