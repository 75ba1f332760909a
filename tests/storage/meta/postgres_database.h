#pragma once

#include <string>

#include "storage/meta/postgres/options.h"

namespace skep::meta {

// Options for a store in a new database, of a server that runs until the test program ends.
postgres::Options NewPostgresStore(const std::string& data_directory);

}  // namespace skep::meta
