#!/usr/bin/env bash
# Usage: deploy/quick-build.sh [--tests]
#
# Builds skepd and skepctl in build/dev in the least time, and shows the progress. With --tests it builds the tests and
# the Python package too, and reuses what it has built without.
set -euo pipefail
cd "$(dirname "$0")/.."
options=(--preset dev -DSKEP_QUICK_BUILD=ON)
targets=()
case "${1:-}" in
  "") targets=(--target skepd skepctl) ;;
  --tests) options+=(-DSKEP_BUILD_TESTS=ON -DSKEP_BUILD_PYTHON=ON) ;;
  *) sed -n '2,5p' "$0"; exit 2 ;;
esac

# Replaces Ninja's status lines. The steps before the first compilation are quick, so they are left out of the estimate.
show_progress() {
  local line pattern='^\[([0-9]+)/([0-9]+)\] (.*)' finished total skipped=-1 start=$SECONDS shown=$SECONDS left
  while IFS= read -r line; do
    if [[ ! "$line" =~ $pattern ]]; then
      printf '%s\n' "$line"
      continue
    fi
    finished="${BASH_REMATCH[1]}" total="${BASH_REMATCH[2]}"
    if ((skipped < 0)) && [[ "${BASH_REMATCH[3]}" == Building* ]]; then skipped=$((finished - 1)); fi
    ((skipped >= 0 && SECONDS - shown >= 20)) || continue
    shown=$SECONDS
    left=$(((SECONDS - start) * (total - finished) / (finished - skipped)))
    printf '%3d%% built in %d s, about %d min left\n' \
      $((100 * (finished - skipped) / (total - skipped))) $((SECONDS - start)) $(((left + 59) / 60))
  done
}

build() {
  # The compiler is faster on huge pages.
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1 NINJA_STATUS='[%f/%t] ' cmake --build build/dev -j "$(nproc)" "${targets[@]}" |
    tee build/dev/build.log | show_progress
}

# If the compiler changes, CMake forgets the options of the same call. Otherwise a directory keeps its settings.
if [[ ! -f build/dev/build.ninja ]] || ! grep -q '^CMAKE_CXX_COMPILER:.*clang++' build/dev/CMakeCache.txt; then
  cmake --fresh -DSKEP_BUILD_TESTS="${SKEP_BUILD_TESTS:-OFF}" "${options[@]}" >/dev/null
elif [[ "${1:-}" == --tests ]]; then
  cmake "${options[@]}" >/dev/null
fi
build && exit
# An upgraded package keeps the old times of its headers, so Ninja does not notice it. Clang does.
grep -q 'has been modified since the precompiled header' build/dev/build.log
echo "The system's headers have changed: building again."
rm -f build/dev/CMakeFiles/*/*.pch
build
