// In C++20 each batch has its own copy of std::string, whose loops go character by character unless
// they are optimised. This file is always optimised, and the linker prefers its copy.

#include <string>

template class std::basic_string<char>;
