#pragma once

#include <memory>

#include "storage/meta/postgres/options.h"
#include "storage/meta/store_backend.h"

namespace skep::meta::postgres {

// A store in PostgreSQL, owned by a lease. Its Open is Member::Poll, for one thread at a time.
std::unique_ptr<StoreBackend> MakeBackend(Options options);

}  // namespace skep::meta::postgres
