#!/usr/bin/env bash
# Builds a tiny tree with one violation of each kind and expects the checks to name every one of them.
set -euo pipefail
here="${1:?folder of check_includes.sh}"
tree="$(mktemp -d)"
trap 'rm -rf "$tree"' EXIT
mkdir -p "$tree"/{proto,storage/acid,server/state,client/session}
echo '#include "server/state/state.h"' > "$tree/storage/acid/upward.h"
echo '#include <sqlite3.h>' > "$tree/server/state/sql_library.h"
echo '#include "tests/support/testing/fake.h"' > "$tree/client/session/test_code.h"
echo 'const char* q = "SELECT 1";' > "$tree/server/state/query.cc"
echo '#include "storage/model/ids.h"' > "$tree/storage/acid/fine.h"
output="$("$here/check_includes.sh" "$tree")" && { echo "violations were not noticed"; exit 1; }
for name in upward.h sql_library.h test_code.h query.cc; do
  grep -q "$name" <<<"$output" || { echo "not noticed: $name"; echo "$output"; exit 1; }
done
grep -q fine.h <<<"$output" && { echo "a correct include was refused"; exit 1; }
echo 'auto now = std::chrono::steady_clock::now();' > "$tree/storage/acid/reads.cc"
echo 'std::this_thread::sleep_for(pause);' > "$tree/server/state/sleeps.cc"
echo 'auto now = clock.MonoNow();' > "$tree/storage/acid/fine.cc"
output="$("$here/check_clocks.sh" "$tree")" && { echo "direct uses of time were not noticed"; exit 1; }
for name in reads.cc sleeps.cc 'out of date for storage/meta/lease.cc'; do
  grep -q "$name" <<<"$output" || { echo "not noticed: $name"; echo "$output"; exit 1; }
done
grep -q fine.cc <<<"$output" && { echo "a use of Clock was refused"; exit 1; }
printf 'namespace skep::a {\nnamespace {\nint Quote(int n);\n}  // namespace\n}\n' > "$tree/local.cc"
printf 'namespace skep::a {\nint n = Quote(0.5);\n}\n' > "$tree/captured.cc"
printf 'namespace skep::a {\nint m = skep::Quote("Quote");  // Quote\n}\n' > "$tree/fine.cc"
printf '#include "%s.cc"\n' local captured fine > "$tree/batch.cc"
output="$("$here/check_batches.py" "$tree" "$tree/batch.cc" 2>&1)" && { echo "a collision in a batch was not noticed"; exit 1; }
[[ "$output" == "captured.cc: Quote "* && "$output" != *fine.cc* ]] || { echo "wrong report: $output"; exit 1; }
echo "every kind of violation is noticed"
