#pragma once

#include "skep/session.h"
#include "storage/base/clock.h"

namespace skep::client {

// The session's clock, for modules that do not see its messages.
Clock& ClockOf(const Session& session);

}  // namespace skep::client
