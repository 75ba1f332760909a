#!/usr/bin/env bash
# clang-tidy with .clang-tidy over server/, storage/, client/ and proto/wire, or over the files named; a finding is a
# failure. Reads the compile commands of build/fuzz, which it configures; the generated sources must be built.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v clang-tidy-14 >/dev/null || { echo "tidy: install clang-tidy-14" >&2; exit 1; }
deploy/setup-python.sh
cmake --preset fuzz -DSKEP_BUILD_TESTS=ON -DSKEP_BUILD_PYTHON=ON >/dev/null
cmake --build build/fuzz --target skep_proto_generate skep_orc_proto_headers >/dev/null
if (($#)); then
  files=("$@")
else
  mapfile -t files < <(git ls-files 'server/*.cc' 'storage/*.cc' 'client/*.cc' 'proto/wire/*.cc')
fi
printf '%s\0' "${files[@]}" | xargs -0 -n 1 -P "${JOBS:-$(nproc)}" clang-tidy-14 -p build/fuzz --quiet
