#!/usr/bin/env bash
# Usage: deploy/run-arm64.sh PROGRAM [ARGUMENT...]
#
# Runs a program of the cross build under qemu, with the libraries that `deploy/setup.sh --arm64` fetches.
set -euo pipefail
system="$(cd "$(dirname "$0")/../build/deps/arm64/root" && pwd)"
libraries="$system/lib/aarch64-linux-gnu:$system/usr/lib/aarch64-linux-gnu"
# Not qemu's -L, which would also redirect the program's own files, and "/" itself.
exec qemu-aarch64-static "$(find "$system"/{,usr/}lib -maxdepth 1 -name ld-linux-aarch64.so.1 | head -n 1)" \
  --library-path "$libraries" "$@"
