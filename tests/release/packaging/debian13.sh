#!/usr/bin/env bash
# Usage: tests/release/packaging/debian13.sh
#
# Runs the README's two commands on the last commit, in a new root of Debian 13. Needs root.
set -euo pipefail
root="$(cd "$(dirname "$0")/../../.." && pwd)"
(($# == 0 && EUID == 0)) || { sed -n '2,4p' "$0"; exit 2; }
work="$(mktemp -d)"
trap 'rm -rf --one-file-system "$work"' EXIT
system="$work/root"

"$root/tests/release/packaging/debian_root.sh" trixie "$system"
git clone --quiet "$root" "$system/srv/skep"
fixtures="${SKEP_FIXTURES:-$root/../shared/fixtures}" binds=()
[[ ! -d "$fixtures" ]] || binds=("--bind-ro=$(realpath "$fixtures"):/srv/shared/fixtures" --setenv=CI=true)
systemd-nspawn --quiet --register=no --keep-unit --as-pid2 --console=pipe --directory "$system" --chdir /srv/skep \
  "${binds[@]}" bash -c 'deploy/quickstart.sh && tests/run.sh --full' </dev/null
