#!/usr/bin/env bash
# Usage: deploy/quick-build.sh [--tests]
#
# Builds skepd and skepctl in build/dev in the least time, and shows the progress. With --tests it builds the tests and
# the Python package too, and reuses what it has built without.
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/toolchain.sh"
cd "$root"
options=(--preset dev -DSKEP_QUICK_BUILD=ON)
targets=()
case "${1:-}" in
  "") targets=(skepd skepctl) ;;
  --tests) options+=(-DSKEP_BUILD_TESTS=ON -DSKEP_BUILD_PYTHON=ON) ;;
  *) sed -n '2,5p' "$0"; exit 2 ;;
esac

# The cost of a step that Ninja describes in $1, in the time that one file of a batch takes.
cost_of() {
  local pattern='^Building CXX object (.*)CMakeFiles/[^/]*/(.*\.unity/.*)\.o$' files=0
  if [[ "$1" =~ $pattern ]]; then
    files="$(wc -l <"build/dev/${BASH_REMATCH[1]}${BASH_REMATCH[2]//__\//../}")"
    [[ "$1" != *_hot.* ]] || files=$((2 * files))
  fi
  if [[ "$1" == Building* && "$1" != *empty.cc.o ]]; then echo $((files + 12)); else echo 0; fi
}

# Replaces Ninja's status lines, which count a large batch like any other step.
show_progress() {
  local line total=0 finished=0 start=$SECONDS shown=$SECONDS left
  while IFS= read -r line; do
    if [[ "$line" == "planned: "* ]]; then
      total=$((total + $(cost_of "${line#*: }")))
    elif [[ "$line" == "finished: "* ]]; then
      finished=$((finished + $(cost_of "${line#*: }")))
      ((finished > 0 && finished < total && SECONDS - shown >= 20)) || continue
      shown=$SECONDS left=$(((SECONDS - start) * (total - finished) / finished))
      printf '%3d%% built in %d s, about %d min left\n' $((100 * finished / total)) $((SECONDS - start)) $(((left + 59) / 60))
    else
      printf '%s\n' "$line"
    fi
  done
}

build() {
  {
    # A dry run would stop at the check for new source files, which it skips if the manifest has another name.
    ninja -C build/dev --quiet build.ninja >/dev/null
    ln -sf build.ninja build/dev/plan.ninja
    NINJA_STATUS='planned: ' ninja -C build/dev -f plan.ninja -n "${targets[@]}" | grep '^planned: ' || true
    # The compiler is faster on huge pages.
    cd build/dev && GLIBC_TUNABLES=glibc.malloc.hugetlb=1 NINJA_STATUS='finished: ' ninja -j "$(nproc)" "${targets[@]}" |
      tee build.log
  } | show_progress
}

# If the compiler changes, CMake forgets the options of the same call. Otherwise a directory keeps its settings.
if [[ ! -f build/dev/build.ninja ]] || ! grep -q '^CMAKE_CXX_COMPILER:.*clang++' build/dev/CMakeCache.txt ||
  [[ "$(sed -n 's/^CMAKE_TOOLCHAIN_FILE:[A-Z]*=//p' build/dev/CMakeCache.txt)" != "${CMAKE_TOOLCHAIN_FILE:-}" ]]; then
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
