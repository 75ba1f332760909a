#!/usr/bin/env bash
# Usage: tests/skipped.sh BUILD_DIR
#
# Says which tests the last run of ctest in BUILD_DIR skipped, and why. With CI set, a skipped test is a failure.
set -euo pipefail
(($# == 1)) || { echo "usage: tests/skipped.sh BUILD_DIR" >&2; exit 2; }
log="$1/Testing/Temporary/LastTest.log"
[[ -f "$log" ]] || { echo "$log is missing: run ctest first" >&2; exit 2; }

# GoogleTest prints "FILE:LINE: Skipped", the reason, and "[  SKIPPED ] TEST (N ms)". Scripts print
# "[  SKIPPED ] REASON". Python's unittest only counts, so what it counts beyond those lines has no reason.
summary="$(LC_ALL=C awk '
  function add(reason, n) {
    if (reason == "") reason = "no reason given"
    if (!(reason in total)) reasons[++reason_count] = reason
    if (!((reason, suite) in count)) suites[reason] = suites[reason] " " suite
    count[reason, suite] += n; total[reason] += n; in_suite += n
  }
  reason_follows { reason = $0; reason_follows = 0 }
  /^[0-9]+\/[0-9]+ Test: / { suite = $3; gtest = in_suite = 0 }
  /^\[==========\] Running/ { gtest = 1 }
  /: Skipped$/ { reason_follows = 1 }
  gtest && /^\[  SKIPPED \] .* \([0-9]+ ms\)$/ { add(reason == $0 ? "" : reason, 1); reason = "" }
  !gtest && sub(/.*\[  SKIPPED \] /, "") { add($0, 1) }
  /^(OK|FAILED) \(.*skipped=/ { sub(/.*skipped=/, ""); if ($0 + 0 > in_suite) add("", $0 - in_suite) }
  END {
    for (r = 1; r <= reason_count; r++) {
      reason = reasons[r]
      printf "Skipped %d test%s: %s\n", total[reason], total[reason] == 1 ? "" : "s", reason
      line = " "
      n = split(suites[reason], names, " ")
      for (i = 1; i <= n; i++) {
        entry = " " names[i] " (" count[reason, names[i]] ")" (i < n ? "," : "")
        if (length(line entry) > 100) { print line; line = " " }
        line = line entry
      }
      print line
    }
  }' "$log")"
[[ -n "$summary" ]] || exit 0

echo "$summary"
if grep -q ': no fixtures$' <<<"$summary"; then
  cat <<END
The fixtures are tables and files written by Hive, Trino and other programs, and stores written by earlier releases.
They are not in the repository; SKEP_FIXTURES names their directory (now ${SKEP_FIXTURES:-../shared/fixtures}).
Without them, files_hive_layouts still reads and compacts Hive's layouts on generated tables.
END
fi
if [[ -n "${CI:-}" ]]; then
  echo "With CI set, a skipped test is a failure."
  exit 1
fi
