#pragma once

#include <initializer_list>
#include <string>

namespace skep {

// The value of the first of these environment variables that is not empty, or "".
std::string FirstVariable(std::initializer_list<const char*> names);

// The file of the certificates that this host trusts, or "". A library that was not built for the
// host's distribution does not know it.
std::string HostCaFile();

// Configures the libraries of the portable build, which do not know where the host's files and
// their own plugins are. To be called before the program starts a thread.
void SetLibraryVariables();

}  // namespace skep
