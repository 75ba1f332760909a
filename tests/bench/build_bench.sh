#!/usr/bin/env bash
# Usage: tests/bench/build_bench.sh COMMIT...
#
# Times the README's two commands in a new clone of each commit, without ccache. Downloads of pinned libraries count, and
# Debian's packages do if they are missing. A commit takes up to 45 minutes on two cores.
set -euo pipefail
root="$(cd "$(dirname "$0")/../.." && pwd)"
(($#)) || { sed -n '2,5p' "$0"; exit 2; }
export CCACHE_DISABLE=1 SKEP_FIXTURES="${SKEP_FIXTURES:-$root/../shared/fixtures}"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
for commit; do
  git clone --quiet "$root" "$work/skep"
  git -C "$work/skep" checkout --quiet "$commit"
  for command in deploy/quickstart.sh tests/run.sh; do
    TIMEFORMAT="$commit $command: %0R s, on the processor %0U s + %0S s in the kernel"
    time "$work/skep/$command" >"$work/log" 2>&1 || { tail -n 40 "$work/log"; exit 1; }
  done
  rm -rf "$work/skep"
done
