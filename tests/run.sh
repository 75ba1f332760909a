#!/usr/bin/env bash
# Installs what is missing, builds, runs the tests. Exits non-zero on any failure.
#
#   tests/run.sh            the tests, with short seed loops; with CI set, a skipped test is a failure
#   tests/run.sh --full     also the longest suites and the linters; every other flag includes this
#   tests/run.sh --readers  also has real Trino, Hive and ORC libraries read generated tables, tries the Spark jars, and builds
#                           the manual's site; CI runs this
#   tests/run.sh --asan     also the tests under AddressSanitizer and UndefinedBehaviorSanitizer
#   tests/run.sh --tsan     also the tests under ThreadSanitizer
#   tests/run.sh --interop  also the tests with real Hive, Trino, HDFS, MinIO, Spark, Chromium and promtool, and of the wheel
#   tests/run.sh --release  also the end-to-end tests on the release build, which the packages ship
#   tests/run.sh --packages also builds the Debian packages and tests them in a clean root; needs root
#   tests/run.sh --portable also builds the portable packages, and tests them and a build without Debian in bare roots; needs root
#   tests/run.sh --container, --debian13, --arm64
#                           also the container image, a clean root of Debian 13, or a cross build under qemu; need root
#   tests/run.sh --all      full seed loops, slow tests, benchmarks, all sanitizers, libFuzzer and clang-tidy on the whole
#                           product; needs root
#
# SKEP_FIXTURES names the folder of real table files (default ../shared/fixtures).
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/../deploy/toolchain.sh"
cd "$root"
mode="${1:-}"
case "$mode" in
  "" | --full | --readers | --asan | --tsan | --interop | --release | --packages | --portable | --container | --debian13 | --arm64 | --all) ;;
  *) sed -n '2,19p' "$0"; exit 2 ;;
esac
export SKEP_FIXTURES="${SKEP_FIXTURES:-$root/../shared/fixtures}"
jobs="$(nproc)"

deploy/setup.sh --tests
[[ "$mode" != --readers ]] || deploy/setup.sh --java
[[ "$mode" != --interop ]] || deploy/setup.sh --monitoring
[[ "$mode" != --all ]] || { deploy/setup.sh --clang; deploy/setup.sh --hosts; }
deploy/setup-python.sh

build() {  # build PRESET
  local python=ON
  [[ "$1" != *san ]] || python=OFF  # an interpreter that is not instrumented cannot load a module that is
  cmake --preset "$1" -DSKEP_QUICK_BUILD=OFF -DSKEP_BUILD_PYTHON="$python" -DSKEP_BUILD_TESTS=ON >/dev/null
  cmake --build "build/$1" -j "$jobs"
}

run() {  # run PRESET CTEST-ARGS...
  local preset="$1"; shift
  # One more job than cores, because many tests wait for a daemon.
  ctest --test-dir "build/$preset" --output-on-failure -j "$((jobs + 1))" "$@" || return
  tests/skipped.sh "build/$preset"
}

build_and_test() {  # build_and_test PRESET
  build "$1"
  run "$1" -LE 'slow|interop'
}

if [[ "$mode" == --all || "$mode" == --interop ]]; then build dev; else deploy/quick-build.sh --tests; fi
if [[ -z "$mode" ]]; then
  run dev -LE 'slow|interop' -E "^($(grep -v '^#' tests/long_suites.txt | paste -sd '|'))\$"
  echo "all tests passed; tests/run.sh --full adds the longest suites and the linters"
  exit
fi

# The linters use the time that the tests spend waiting.
nice -n 19 tests/lint.sh >build/lint.log 2>&1 &
lint=$!
failed=0
(
  [[ "$mode" != --all ]] || export SKEP_TEST_ALL_SEEDS=1
  run dev -LE 'slow|interop'
) || failed=1
wait "$lint" || failed=1
cat build/lint.log
((failed == 0))

case "$mode" in
  --readers) run dev -R 'readers_generated|spark_jars|docs_site' --no-tests=error ;;
  --asan | --tsan) build_and_test "${mode#--}" ;;
  --interop) run dev -L interop --no-tests=error ;;
  --release)
    build release
    run release -L e2e --no-tests=error
    ;;
  --packages) tests/release/packaging/clean_root.sh build/dev ;;
  --portable | --container | --debian13 | --arm64) "tests/release/packaging/${mode#--}.sh" ;;
  --all)
    SKEP_TEST_ALL_SEEDS=1 run dev -L slow -LE interop
    build_and_test asan
    build_and_test tsan
    build clang
    run clang -L fuzz
    tests/tidy.sh
    ;;
esac
echo "all tests passed"
