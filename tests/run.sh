#!/usr/bin/env bash
# Installs what is missing, builds, runs the tests. Exits non-zero on any failure. With CI set, a skipped test is a failure.
#
#   tests/run.sh [SUITE...]            the tests, without those of tests/long_suites.txt, or else these suites
#   tests/run.sh --changed [COMMIT]    the suites that the changes since COMMIT (default HEAD) can affect, and their linters
#   tests/run.sh --full                also the long suites, and all linters
#   tests/run.sh --release [SUITE...]  all suites, or these, on the configuration that ships
#   tests/run.sh --asan [SUITE...]     the C++ tests of the server, the store, the filesystems and the session, or these suites,
#                                      under AddressSanitizer and UndefinedBehaviorSanitizer
#   tests/run.sh --tsan [SUITE...]     the same under ThreadSanitizer
#   tests/run.sh --ci                  what CI runs
#   tests/run.sh --interop             the tests with real Hive, Trino, HDFS, MinIO, Spark, Chromium and promtool, and of the wheel
#   tests/run.sh --gcc                 compiles the product with GCC, installs it in a temporary directory, and runs the example
#   tests/run.sh --packages, --portable, --container, --debian13, --arm64
#                                      the script of that name in tests/release/packaging; all need root
#   tests/run.sh --all                 full seed loops, slow tests, all suites under the sanitizers, libFuzzer and the static
#                                      analyzer; needs root
#
# A SUITE is a name that `ctest --test-dir build/dev -N` lists, or a regular expression for whole names, such as 'sql_.*'.
# SKEP_FIXTURES names the folder of real table files (default ../shared/fixtures).
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/../deploy/toolchain.sh"
cd "$root"
usage() { sed -n '2,20p' tests/run.sh; exit 2; }
mode=
[[ "${1:-}" != -* ]] || { mode="$1"; shift; }
case "$mode:$#" in
  :* | --release:* | --asan:* | --tsan:* | --changed:[01] | --full:0 | --ci:0 | --interop:0 | --gcc:0 | --all:0) ;;
  --packages:0 | --portable:0 | --container:0 | --debian13:0 | --arm64:0) ;;
  *) usage ;;
esac
export SKEP_FIXTURES="${SKEP_FIXTURES:-$root/../shared/fixtures}"
deploy/setup.sh --tests
deploy/setup-python.sh

ordinary=(-LE 'slow|interop')
core_suites=('server_.*' txn_conformance_test metastore_conversion_test storage_meta_test storage_fs_test client_session_test)
any_of() { local IFS='|'; echo "^($*)\$"; }

configure_tests() {  # configure_tests PRESET
  local python=ON
  [[ "$1" != *san ]] || python=OFF  # an interpreter that is not instrumented cannot load a module that is
  configure "$1" SKEP_BUILD_TESTS=ON SKEP_BUILD_PYTHON="$python"
}

build_for() {  # build_for PRESET CTEST-OPTION...: builds the programs that the chosen suites need
  local files
  configure_tests "$1"
  mapfile -t files < <(tests/suites.py files "build/$1" "${@:2}")
  ((${#files[@]} == 0)) || deploy/build.sh "$1" "${files[@]}"
}

run_built() {  # run_built PRESET CTEST-OPTION...
  # One more job than cores, because many tests wait for a daemon.
  ctest --test-dir "build/$1" --output-on-failure --no-tests=error -j "$(($(nproc) + 1))" "${@:2}" || return
  tests/skipped.sh "build/$1"
}

run() {  # run PRESET CTEST-OPTION...
  build_for "$@"
  run_built "$@"
}

run_named() {  # run_named PRESET SUITE...
  local suite
  configure_tests "$1"
  for suite in "${@:2}"; do
    [[ "$(ctest --test-dir "build/$1" -N -R "$(any_of "$suite")" 2>/dev/null)" != *"Total Tests: 0" ]] ||
      { echo "there is no suite '$suite' in build/$1; 'ctest --test-dir build/$1 -N' lists them" >&2; exit 2; }
  done
  run "$1" -R "$(any_of "${@:2}")"
}

run_with_linters() {  # run_with_linters PRESET: they use the time that the tests spend waiting
  local lint failed=0
  build_for "$1" "${ordinary[@]}"
  SKEP_BUILD_DIR="build/$1" nice -n 19 tests/lint.sh >build/lint.log 2>&1 &
  lint=$!
  run_built "$1" "${ordinary[@]}" || failed=1
  wait "$lint" || failed=1
  cat build/lint.log
  return "$failed"
}

run_changed() {  # run_changed COMMIT
  local changed files=() file suites
  changed="$(git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard)"
  [[ -n "$changed" ]] || { echo "nothing has changed since $1; name an earlier commit, as in --changed HEAD~1"; exit; }
  configure_tests dev
  ninja -C build/dev --quiet build.ninja >/dev/null  # finds new files
  suites="$(tests/suites.py affected build/dev <<<"$changed")"
  while read -r file; do [[ ! -f "$file" ]] || files+=("$file"); done < <(grep -vxFf tests/lint_exempt.txt <<<"$changed")
  ((${#files[@]} == 0)) || tests/lint.sh "${files[@]}"
  run dev "${ordinary[@]}" -R "$(any_of "${suites//$'\n'/|}")"
}

case "$mode" in
  "")
    if (($#)); then
      run_named dev "$@"
    else
      run dev "${ordinary[@]}" -E "$(any_of "$(grep -v '^#' tests/long_suites.txt | paste -sd '|')")"
    fi
    ;;
  --changed) run_changed "${1:-HEAD}" ;;
  --full) run_with_linters dev ;;
  --release) if (($#)); then run_named release "$@"; else run release "${ordinary[@]}"; fi ;;
  --asan | --tsan) run_named "${mode#--}" "${@:-${core_suites[@]}}" ;;
  --ci)
    deploy/setup.sh --java
    run_named dev quickstart
    run_with_linters release
    run_named release readers_generated spark_jars docs_site
    # This takes up to half an hour, and the whole run should end within 70 minutes.
    if ((SECONDS < 40 * 60)); then
      run_named asan "${core_suites[@]}"
    else
      echo "left out tests/run.sh --asan, because the run has taken $((SECONDS / 60)) minutes"
    fi
    ;;
  --interop)
    deploy/setup.sh --monitoring
    run release -L interop
    ;;
  --gcc)
    deploy/build.sh gcc
    tests/system/getting-started/install_test.sh "$root/build/gcc" "$root"
    ;;
  --packages)
    deploy/build.sh release
    tests/release/packaging/clean_root.sh build/release
    ;;
  --portable | --container | --debian13 | --arm64) "tests/release/packaging/${mode#--}.sh" ;;
  --all)
    deploy/setup.sh --clang
    deploy/setup.sh --hosts
    SKEP_TEST_ALL_SEEDS=1 run release -LE interop
    run asan "${ordinary[@]}"
    run tsan "${ordinary[@]}"
    configure_tests fuzz
    deploy/build.sh fuzz all
    run fuzz -L fuzz
    tests/tidy.sh
    ;;
esac
echo "all tests passed"
