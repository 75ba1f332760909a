#!/usr/bin/env bash
# Usage: tests/release/packaging/arm64.sh
#
# Builds Skep for 64-bit Arm in build/arm64, and runs the worked example and the ORC tests under qemu.
set -euo pipefail
cd "$(dirname "$0")/../../.."
(($# == 0)) || { sed -n '2,4p' "$0"; exit 2; }
deploy/setup.sh --tests
deploy/setup.sh --arm64
cmake --preset arm64 -DSKEP_BUILD_TESTS=ON >/dev/null
cmake --build build/arm64 -j "$(nproc)" --target skepd skepctl storage_base_test storage_format_test exchange_orc_files

work="$(mktemp -d)"
daemon=0
finish() {
  if ((daemon)); then kill "$daemon" 2>/dev/null || true; wait "$daemon" || true; fi
  rm -rf "$work"
}
trap finish EXIT
mkdir "$work/bin" "$work/warehouse"
for program in server/daemon/skepd client/cli/skepctl tests/storage/format/exchange_orc_files; do
  printf '#!/bin/bash\nexec %q %q "$@"\n' "$PWD/deploy/run-arm64.sh" "$PWD/build/arm64/$program" |
    install /dev/stdin "$work/bin/${program##*/}"
done
export PATH="$work/bin:$PATH" SKEP_ENDPOINT="unix:$work/skepd.sock"

echo "== the worked example"
skepd --server.listen "$SKEP_ENDPOINT" --store.path "$work/skep.db" --warehouse.roots "$work/warehouse" 2>"$work/log" &
daemon=$!
for _ in $(seq 100); do
  [[ ! -S "$work/skepd.sock" ]] || break
  sleep 0.5
done
skepctl sql -f client/examples/orders.sql || { cat "$work/log"; exit 1; }
[[ "$(skepctl sql 'SELECT * FROM sales.orders' -o csv | xargs)" == "id,status 1,paid" ]]
skepctl check "$work/warehouse/sales.db/orders"

echo "== checksums and ORC, also against this machine's pyorc"
ctest --test-dir build/arm64 --output-on-failure --no-tests=error -R '^storage_(base|format)_test$'
tests/skipped.sh build/arm64
tests/storage/format/pyorc/run.sh "$work/bin/exchange_orc_files" "$PWD/build/deps" 50
echo "the Arm build works"
