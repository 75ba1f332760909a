#!/usr/bin/env bash
# Usage: tests/lint.sh [FILE...]
#
# Runs clang-format and clang-tidy on C++, shellcheck on scripts, Checkstyle on Java, ruff on Python, and mypy on
# Python outside tests/.
# Without arguments it checks every file that tests/lint_exempt.txt does not list. Needs `deploy/setup.sh --tests` and,
# for C++, a configured build directory: SKEP_BUILD_DIR, by default build/dev. For client/python it
# must have been configured with -DSKEP_BUILD_PYTHON=ON.
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/../deploy/toolchain.sh"
files=()
for file in "$@"; do files+=("$(realpath -e --relative-to="$root" -- "$file")"); done
cd "$root"
if (($# == 0)); then
  mapfile -t files < <(find .ci client deploy docs proto server storage tests -type f |
    grep -vxFf tests/lint_exempt.txt | LC_ALL=C sort)
fi
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

# The build's own commands name batches and precompiled headers, which clang-tidy cannot use. One set of
# flags, with the include paths and macros of all targets, serves every file.
write_compile_flags() {
  local build="${SKEP_BUILD_DIR:-build/dev}"
  [[ -f "$build/compile_commands.json" ]] || { echo "lint: run 'cmake --preset dev' first" >&2; exit 2; }
  cmake --build "$build" --target skep_proto_generate skep_orc_proto_headers skep_thrift_headers >"$work/log" ||
    { cat "$work/log"; exit 2; }
  {
    printf '%s\n' -xc++ -std=c++20 -w
    grep -oE -- ' (-I|-isystem |-D)[^ ]+' "$build/compile_commands.json" | tr -d '\\ ' | sort -u
    echo -UNB_BUILD  # only for nanobind's own sources
  } >"$work/compile_flags.txt"
}

# clang-tidy spends most of its time in third-party headers, so files are checked together. If that fails, perhaps only
# because their local names collide, the files that the errors name are checked one by one and the rest together again.
# The static analyzer would double the time; tests/tidy.sh runs it.
tidy_batch() {
  local tidy=("$(command -v clang-tidy-22 || echo clang-tidy)" -p "$work" --quiet --config-file=.clang-tidy --checks='-clang-analyzer-*')
  local batch="$work/batch$BASHPID.cc" output file blamed=() rest=() status=0
  printf '#include "%s"  // NOLINT(bugprone-suspicious-include)\n' "$@" >"$batch"
  output="$("${tidy[@]}" --header-filter="/($(IFS='|'; echo "$*"))\$" "$batch" 2>&1)" && return 0
  if [[ "$output" != *clang-diagnostic-error* && "$output" != *-in-headers* ]]; then
    echo "$output"
    return 1
  fi
  for file in "$@"; do
    if grep -qE "/$file:[0-9:]+ error" <<<"$output"; then blamed+=("$file"); else rest+=("$file"); fi
  done
  ((${#blamed[@]})) || { blamed=("$@"); rest=(); }
  output="$("${tidy[@]}" --header-filter='^$' "${blamed[@]}" 2>&1)" || { echo "$output"; status=1; }
  ((${#rest[@]} == 0)) || tidy_batch "${rest[@]}" || status=1
  return "$status"
}

cpp=() java=() shell=() python=() typed=()
for file in "${files[@]}"; do
  case "$file" in
    *.cc | *.h) cpp+=("$file") ;;
    *.java) java+=("$file") ;;
    *.py | *.pyi)
      python+=("$file")
      [[ "$file" == tests/* ]] || typed+=("$file")
      ;;
    *) if [[ "$file" == *.sh ]] || head -n 1 "$file" | grep -qaE '^#!.*\b(ba)?sh\b'; then shell+=("$file"); fi ;;
  esac
done
echo "lint: ${#cpp[@]} C++ files, ${#shell[@]} scripts, ${#python[@]} Python files, ${#java[@]} Java files"

failed=0
if ((${#shell[@]})); then
  shellcheck --external-sources --source-path=SCRIPTDIR "${shell[@]}" || failed=1
fi
if ((${#java[@]})); then
  [[ "$SKEP_TOOLCHAIN" == debian ]] || export CONDA_PREFIX="$root/build/deps/conda" JAVA_HOME="$root/build/deps/conda"
  checkstyle -c tests/checkstyle.xml "${java[@]}" || failed=1
fi
if ((${#python[@]})); then
  build/deps/lint/bin/ruff check --quiet --no-cache "${python[@]}" || failed=1
fi
if ((${#typed[@]})); then
  MYPYPATH=client/python PYTHONPATH=build/deps/lint python3 -m mypy --cache-dir=build/mypy --check-untyped-defs \
    --ignore-missing-imports --follow-imports=silent --no-site-packages "${typed[@]}" || failed=1
fi
if ((${#cpp[@]})); then
  clang-format-22 --dry-run --Werror "${cpp[@]}" || failed=1
  write_compile_flags
  export work
  export -f tidy_batch
  # One batch for each top-level directory, and one for the code that uses DuckDB's names, which collide with Skep's.
  printf '%s\n' "${cpp[@]}" |
    awk -F/ '{ key = $1 ($3 == "extension"); batch[key] = batch[key] " " $0 } END { for (key in batch) print batch[key] }' |
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1 xargs -L 1 -P "${JOBS:-$(nproc)}" bash -c 'tidy_batch "$@"' tidy || failed=1
fi
((failed == 0))
