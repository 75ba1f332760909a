#pragma once

// Which calendar the footer of a compaction's output names: that of its sources, so that a
// compaction of one calendar stores the numbers that it found.

#include <map>

#include "storage/format/orc/tail.h"
#include "storage/table/sources.h"

namespace skep::compact {

// Pure: looks at the tails that CollectSources read.
//
// Files in which the calendar matters (Tail::CalendarMatters) decide, or all where there is none.
// Where they agree: theirs. Where not: the proleptic one, in which every day that is read keeps its
// label.
orc::Calendar ChooseCalendar(const std::map<int32_t, table::BucketSources>& sources,
                             const orc::TimeDefaults& defaults);

}  // namespace skep::compact
