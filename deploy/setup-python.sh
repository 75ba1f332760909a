#!/usr/bin/env bash
# Installs what builds and tests the Python package into build/deps/python. Users of the package do not need this.
#
#   deploy/setup-python.sh --spark   also installs PySpark into build/deps/spark
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/toolchain.sh"

install() {  # install NAME: deploy/NAME.txt into build/deps/NAME
  local target="$root/build/deps/$1" pin
  pin="$(python3 --version | cut -d. -f1,2; cat "$root/deploy/$1.txt")"
  [[ -f "$target.pin" && "$(cat "$target.pin")" == "$pin" ]] && return 0
  echo "setup: fetching the packages of deploy/$1.txt" >&2
  rm -rf "$target" "$target.pin"
  python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --no-deps --no-compile \
    --target "$target" -r "$root/deploy/$1.txt" >&2
  # The tests write no bytecode, so each would compile these again. Compiling all modules would take longer.
  [[ "$1" != python ]] || PYTHONDONTWRITEBYTECODE='' PYTHONPATH="$target" python3 -c '
import confluent_kafka, fastavro, grpc, numpy.random, pandas, polars
from google.protobuf import descriptor_pb2, json_format
from pyarrow import csv, dataset, orc, pandas_compat, parquet'
  echo "$pin" > "$target.pin"
}

case "${1:-}" in
  "") ;;
  --spark) install spark ;;
  *) sed -n '2,4p' "$0"; exit 2 ;;
esac
install python
