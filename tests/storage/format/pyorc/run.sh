#!/usr/bin/env bash
# run.sh EXCHANGE_FILES DEPS COUNT: COUNT files of our writer, read by pyorc, and as many of pyorc's, read by us.
# deploy/setup.sh puts pyorc into DEPS/pyorc. Exits 77 (skipped) where it is absent.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
export PYTHONPATH="$2/pyorc" PYTHONDONTWRITEBYTECODE=1
if ! python3 -c 'import pyorc' 2>/dev/null; then
  echo "[  SKIPPED ] no pyorc at $2/pyorc for $(python3 --version 2>&1): run deploy/setup.sh --tests"
  exit 77
fi
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
mkdir "$work"/{ours,theirs}
"$1" write "$work/ours" "$3"
python3 "$here/compare.py" "$work/ours"
python3 "$here/write_files.py" "$work/theirs" "$3"
"$1" read "$work/theirs"
python3 "$here/compare.py" "$work/theirs"
