#pragma once

#include "storage/model/table.h"

namespace skep {

// Whether the two agree in all that decides which values a file gives.
bool ReadFilesAlike(const Properties& a, const Properties& b);

}  // namespace skep
