#!/usr/bin/env bash
# Usage: deploy/portable/install.sh NAME LOCK...
#
# Installs the packages of each LOCK.lock into the environment build/deps/NAME, and checks their checksums. Needs curl or
# wget, tar and bzip2, unless micromamba is installed. SKEP_CONDA_CHANNEL names a mirror of conda-forge.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
build="${here%/deploy/portable}/build"
prefix="$build/deps/$1" cache="$build/cache/conda"
channel="${SKEP_CONDA_CHANNEL:-https://conda.anaconda.org/conda-forge}"
shift

fail() { printf 'setup: %s\n' "$*" >&2; exit 1; }

check_machine() {
  local glibc
  glibc="$(getconf GNU_LIBC_VERSION 2>/dev/null)" || glibc="no glibc"
  if [[ "$(uname -m)" != x86_64 || ! "$glibc" =~ ^glibc\ 2\.([0-9]+) ]] || ((BASH_REMATCH[1] < 28)); then
    fail "the pinned toolchain needs x86-64 and glibc 2.28 or later, and this is $(uname -m) with $glibc; see docs/container.md"
  fi
  # The packages have room for 255 bytes of their own path, and do not quote it.
  [[ "$prefix" =~ ^[[:alnum:]/._+@-]{1,200}$ ]] ||
    fail "the toolchain cannot be installed in $prefix; move the checkout to a short path without spaces or special characters"
}

fetch_installer() {
  local url="$channel/linux-64/micromamba-2.9.0-0.tar.bz2" archive="$cache/micromamba.tar.bz2"
  local sha256=8761c382127e6363bd9e0a2451aa3ef90d071a79133f736e2f759a3bf13040dd
  if command -v curl >/dev/null; then curl -fsSL -o "$archive" "$url"; else wget -q -O "$archive" "$url"; fi ||
    fail "cannot fetch $url with curl or wget; set SKEP_CONDA_CHANNEL to a mirror of conda-forge"
  [[ "$(sha256sum <"$archive")" == "$sha256 "* ]] || fail "$url has the wrong checksum; try another SKEP_CONDA_CHANNEL"
  mkdir -p "$cache/unpacked"
  if command -v bzip2 >/dev/null; then
    tar -C "$cache/unpacked" -xjf "$archive"
  else  # a minimal RHEL has only Python
    "$(command -v python3 || echo /usr/libexec/platform-python)" -m tarfile -e "$archive" "$cache/unpacked"
  fi || fail "cannot unpack $archive; it needs tar and bzip2, or Python"
  mv "$cache/unpacked/bin" "$cache"
}

is_installed() { [[ -f "$prefix/$1.pin" && "$(<"$prefix/$1.pin")" == "$prefix $(<"$here/$1.lock")" ]]; }

# An environment that is outdated, unfinished or moved is made again.
is_installed "$1" || rm -rf "$prefix"
PATH="$cache/bin:$PATH"
for lock; do
  ! is_installed "$lock" || continue
  check_machine
  echo "setup: fetching the $(wc -l <"$here/$lock.lock") packages of deploy/portable/$lock.lock from conda-forge" >&2
  mkdir -p "$cache"
  [[ "$(micromamba --version 2>/dev/null)" == 2.* ]] || { fetch_installer; hash -r; }
  { echo @EXPLICIT; sed "s|^|$channel/|" "$here/$lock.lock"; } >"$cache/$lock.txt"
  if [[ -d "$prefix" ]]; then action=install; else action=create; fi
  HOME="$cache" CONDA_PKGS_DIRS="$cache/pkgs" micromamba "$action" --yes --no-rc --root-prefix "$cache" \
    --prefix "$prefix" --file "$cache/$lock.txt" &>"$cache/log" || {
    tail -n 15 "$cache/log" >&2
    fail "cannot install the packages from $channel; run again, or set SKEP_CONDA_CHANNEL to a mirror of conda-forge"
  }
  echo "$prefix $(<"$here/$lock.lock")" >"$prefix/$lock.pin"
done
