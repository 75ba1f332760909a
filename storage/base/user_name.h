#pragma once

#include <cstdint>
#include <string>

namespace skep {

// The account's name, or the number if it has none.
std::string UserName(uint32_t uid);

}  // namespace skep
