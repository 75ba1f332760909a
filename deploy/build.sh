#!/usr/bin/env bash
# Usage: deploy/build.sh PRESET [TARGET...]
#
# Builds the targets, by default skepd and skepctl, in build/PRESET, and shows the progress. CMakePresets.json lists the presets.
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/toolchain.sh"
cd "$root"
[[ "${1:--}" != -* ]] || { sed -n '2,4p' "$0"; exit 2; }
preset="$1" build="build/$1"
targets=("${@:2}")
((${#targets[@]})) || targets=(skepd skepctl)

# The cost of a step that Ninja describes in $1, in the time that one file of a batch takes.
cost_of() {
  local pattern='^Building CXX object .*/(batches/.*)\.o$' files=0
  if [[ "$1" =~ $pattern ]]; then
    files="$(wc -l <"$build/${BASH_REMATCH[1]}")"
    [[ "$1" != *_hot.dir/* ]] || files=$((2 * files))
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
    elif [[ "$line" != "ninja: no work to do." ]]; then
      printf '%s\n' "$line"
    fi
  done
}

compile() {
  {
    # A dry run would stop at the check for new source files, which it skips if the manifest has another name.
    ninja -C "$build" --quiet build.ninja >/dev/null
    ln -sf build.ninja "$build/plan.ninja"
    NINJA_STATUS='planned: ' ninja -C "$build" -f plan.ninja -n "${targets[@]}" | grep '^planned: ' || true
    cd "$build" && NINJA_STATUS='finished: ' ninja -j "$(nproc)" "${targets[@]}" | tee build.log
  } | show_progress
}

configure "$preset"
compile && exit
# An upgraded package keeps the old times of its headers, so Ninja does not notice it. Clang does.
grep -q 'has been modified since the precompiled header' "$build/build.log"
echo "The system's headers have changed: building again."
rm -f "$build"/CMakeFiles/*/*.pch
compile
