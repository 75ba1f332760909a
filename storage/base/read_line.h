#pragma once

#include <istream>
#include <string>

namespace skep {

// Like std::getline, but stops within a line once it has more than `max_bytes` of it.
inline bool ReadLine(std::istream& input, size_t max_bytes, std::string* line) {
  line->clear();
  for (char part[4096]; line->size() <= max_bytes; input.clear()) {
    input.getline(part, sizeof(part));
    line->append(part, input.gcount() - (input.good() ? 1 : 0));
    if (input.bad()) return false;
    if (input.good() || input.eof()) return input.good() || !line->empty();
  }
  return true;
}

}  // namespace skep
