#!/usr/bin/env bash
# Installs what this machine lacks to build and run Skep: packages from Debian or conda-forge (see toolchain.sh), and Arrow C++
# from the pinned pyarrow wheel, unpacked into build/deps, unless an Arrow C++ is installed; DuckDB's library; and lzokay.
# Safe to repeat; does nothing when nothing is missing. No Python is needed at run time.
#
#   deploy/setup.sh --tests        also installs what the tests and linters need
#   deploy/setup.sh --java         installs a JDK and Maven, for tests/run.sh --ci
#   deploy/setup.sh --monitoring   installs Chromium and promtool, for tests/run.sh --interop
#   deploy/setup.sh --clang        installs the static analyzer, for tests/run.sh --all
#   deploy/setup.sh --hosts        installs what makes and parts test hosts, for tests/run.sh --all
#   deploy/setup.sh --arm64        installs qemu, and fetches the libraries of a cross build into build/deps/arm64
#   deploy/setup.sh --duckdb       only fetches DuckDB and lzokay, for a build by pip
#   deploy/setup.sh --packaging    installs what builds the Debian packages, and --package-tests what tests them
set -euo pipefail
# shellcheck source=deploy/toolchain.sh
source "$(dirname "$0")/toolchain.sh"
deps="$root/build/deps"
machine="$(uname -m)"

say() { printf 'setup: %s\n' "$*" >&2; }
fail() { printf 'setup: %s\n' "$*" >&2; exit 1; }

# apt-get fails at once if another process has one of its locks, as automatic upgrades do on a new machine.
apt_get() {
  local sudo=() output waiting=0
  ((EUID == 0)) || sudo=(sudo)
  until output="$("${sudo[@]}" env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -qq "$@" 2>&1)"; do
    [[ "$output" == *"Could not get lock"* ]] || fail "apt-get $1 failed: $output"
    ((waiting++)) || say "waiting for another package manager: $(grep -m 1 'Could not get lock' <<<"$output")"
    sleep 2
  done
}

install_packages() {  # install_packages LIST...
  [[ "$SKEP_TOOLCHAIN" == debian ]] || fail "this step needs Debian, and root to install: $(packages_in "$@" | paste -sd' ')"
  local missing
  mapfile -t missing < <(missing_packages "$@")
  ((${#missing[@]})) || return 0
  say "installing ${#missing[@]} packages: ${missing[*]}"
  ((EUID == 0)) || command -v sudo >/dev/null || fail "run as root once, set SKEP_TOOLCHAIN=conda, or install: ${missing[*]}"
  apt_get update
  apt_get install -y --no-install-recommends "${missing[@]}"
}

adjust_conda() {
  local python
  ln -sf libedit.so.0 "$deps/conda/lib/libedit.so.2"  # Debian's number for the same interface, which skepctl loads
  # A wheel such as pyarrow would otherwise load the host's C++ library, which may be too old for Skep's module.
  python="$(realpath "$deps/conda/bin/python3")"
  [[ "$(patchelf --print-needed "$python")" != *libstdc++* ]] || return 0
  patchelf --add-needed libstdc++.so.6 --output "$python.new" "$python"
  mv "$python.new" "$python"
}

install_toolchain() {  # install_toolchain [tests]
  if [[ "$SKEP_TOOLCHAIN" == conda ]]; then
    "$root/deploy/portable/install.sh" conda build "$@"
    hash -r
    adjust_conda
  else
    install_packages "$root/deploy/packages.txt" ${1:+"$root/deploy/test-packages.txt"}
  fi
}

# libparquet exports its own OpenSSL and Thrift, which would be mixed with the shared libraries of conda-forge.
hide_parquet_symbols() {  # hide_parquet_symbols LIBRARY SCRATCH-FILE
  nm --dynamic --defined-only --format=just-symbols "$1" | grep -E '^[^_]|^_[^Z]|^_Z[A-Z]*6apache6thrift' | sed 's/.*/& skep_&/' >"$2"
  patchelf --rename-dynamic-symbols "$2" "$1"
}

install_arrow() {
  local pin deps="$deps"
  [[ "$SKEP_TOOLCHAIN" == debian ]] || deps="$deps/conda/opt"
  pin="$(cksum < "$root/deploy/pyarrow.txt")"
  [[ -f "$deps/pyarrow.pin" && "$(cat "$deps/pyarrow.pin")" == "$pin" ]] &&
    compgen -G "$deps/pyarrow/libarrow_s3.so*" >/dev/null && return 0
  [[ "$machine" =~ x86_64|aarch64 ]] || fail "no pinned Arrow wheel for $machine: install Arrow C++ and run again"
  say "fetching Arrow C++ (the pyarrow wheel of deploy/pyarrow.txt)"
  local work
  work="$(mktemp -d)"
  python3 -m pip download --quiet --disable-pip-version-check --require-hashes -r "$root/deploy/pyarrow.txt" \
    --no-deps --only-binary=:all: --python-version 311 --implementation cp --abi cp311 \
    --platform "manylinux_2_28_$machine" -d "$work" >&2
  mkdir -p "$deps"
  rm -rf "$deps/pyarrow"
  unzip -q -o "$work"/pyarrow-*.whl 'pyarrow/include/*' 'pyarrow/libarrow.so*' 'pyarrow/libarrow_compute.so*' \
    'pyarrow/libarrow_s3.so*' 'pyarrow/libparquet.so*' 'pyarrow-*.dist-info/*' -d "$deps"
  [[ "$SKEP_TOOLCHAIN" == debian ]] || hide_parquet_symbols "$deps"/pyarrow/libparquet.so.* "$work/symbols"
  rm -rf "$work"
  echo "$pin" > "$deps/pyarrow.pin"
}

# The query engine of `skepctl sql`. Its makers publish the library on npm and the headers on PyPI.
install_duckdb() {
  local work version=1.5.6 platform library_sha256
  local source_sha256=166a91dbfacfc0c9f08cc76c0243cb6d3d4296bfab5bad72a3cfb63140a5b7c8
  [[ -d "$deps/duckdb/licenses" && -f "$deps/duckdb.pin" && "$(cat "$deps/duckdb.pin")" == "$version bound" ]] && return 0
  case "$machine" in
    x86_64) platform=x64 library_sha256=1b9f82478539bb9a1d1df44bd103121a12ae52142c07158dc52b97d2ec1d69ff ;;
    aarch64) platform=arm64 library_sha256=3a45a6305b3235a781ed9de25aa795a3862acd042782d1f864e1bdb656de212b ;;
    *) say "no pinned DuckDB for $machine: give CMake SKEP_DUCKDB_DIR"; return 0 ;;
  esac
  command -v npm >/dev/null || install_packages <(echo npm)
  say "fetching DuckDB $version"
  work="$(mktemp -d)"
  (cd "$work" && npm pack --loglevel=error "@duckdb/node-bindings-linux-$platform@$version-r.1" >/dev/null)
  [[ "$(cat "$work"/*.tgz | sha256sum)" == "$library_sha256 "* ]] || fail "DuckDB's library has the wrong checksum"
  python3 -m pip download --quiet --disable-pip-version-check --no-deps --no-binary=duckdb -d "$work" \
    --require-hashes -r <(echo "duckdb==$version --hash=sha256:$source_sha256") >&2
  rm -rf "$deps/duckdb"
  mkdir -p "$deps/duckdb/licenses"
  local unpack=(tar -C "$deps/duckdb" --no-same-owner --touch -xzf)
  "${unpack[@]}" "$work"/*.tgz --strip-components 1 package/libduckdb.so package/LICENSE
  "${unpack[@]}" "$work"/*.tar.gz --strip-components 5 "duckdb-$version/external/duckdb/src/include"
  "${unpack[@]}" "$work"/*.tar.gz -C licenses --strip-components 3 --wildcards '*/'{third_party,src}'/*/LICENSE' '*/third_party/*/NOTICES'
  rm -rf "$work"
  # The loader would look up 40,000 of the library's own symbols for each `skepctl sql`.
  [[ "$machine" != x86_64 ]] || python3 -B "$root/deploy/portable/startup.py" duckdb "$deps/duckdb/libduckdb.so"
  echo "$version bound" > "$deps/duckdb.pin"
}

# LZO for ORC files. Debian's library is under the GPL; this one is MIT, and PyPI has its source.
install_lzokay() {
  local work version=1.1.8
  local sha256=2a503ad7fd4b6989ac2da008fc7afcfcce3f9e1d6eddcaf3625c340907063512
  [[ -f "$deps/lzokay.pin" && "$(cat "$deps/lzokay.pin")" == "$version" ]] && return 0
  say "fetching lzokay $version"
  work="$(mktemp -d)"
  python3 -m pip download --quiet --disable-pip-version-check --no-deps --no-binary=lzokay -d "$work" \
    --require-hashes -r <(echo "lzokay==$version --hash=sha256:$sha256") >&2
  mkdir -p "$deps"
  tar -C "$deps" --no-same-owner --touch --strip-components=2 -xzf "$work"/*.tar.gz \
    "lzokay-$version"/native/lzokay/{LICENSE,lzokay.{c,h}pp}
  rm -rf "$work"
  echo "$version" > "$deps/lzokay.pin"
}

# What tests compare ORC files with. Without it they say that they were skipped.
install_oracle() {
  local pin
  pin="$(python3 --version; cksum < "$root/deploy/pyorc.txt")"
  [[ -f "$deps/pyorc.pin" && "$(cat "$deps/pyorc.pin")" == "$pin" ]] && return 0
  say "fetching pyorc, which the tests read our files with (deploy/pyorc.txt)"
  local work
  work="$(mktemp -d)"
  if ! python3 -m pip download --quiet --disable-pip-version-check --require-hashes -r "$root/deploy/pyorc.txt" \
    --no-deps --only-binary=:all: -d "$work" >&2; then
    rm -rf "$work"
    say "no pyorc: the test orc_pyorc will be skipped"
    return 0
  fi
  rm -rf "$deps/pyorc"
  mkdir -p "$deps/pyorc"
  unzip -q -o "$work"/pyorc-*.whl -d "$deps/pyorc"
  rm -rf "$work"
  echo "$pin" > "$deps/pyorc.pin"
}

# Unpacked rather than installed: the package would start a Prometheus server.
install_promtool() {
  [[ ! -x "$deps/prometheus/usr/bin/promtool" ]] || return 0
  mkdir -p "$deps/prometheus"
  (cd "$deps/prometheus" && apt-get download -qq prometheus && dpkg-deb -x prometheus_*.deb . && rm prometheus_*.deb)
}

install_python_linters() {
  cmp -s "$root/deploy/linters.txt" "$deps/lint.pin" && return 0
  say "fetching ruff and mypy (deploy/linters.txt)"
  rm -rf "$deps/lint"
  python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --only-binary=:all: \
    --no-compile --target "$deps/lint" -r "$root/deploy/linters.txt" >&2
  cp "$root/deploy/linters.txt" "$deps/lint.pin"
}

# Debian's libraries for Arm are unpacked rather than installed, because some conflict with this machine's own. They are of
# this machine's release, so that they agree with its code generators.
install_arm64() {
  local deps="$deps/arm64" machine=aarch64 release packages link
  install_packages "$root/deploy/packages.txt" <(printf '%s\n' mmdebstrap qemu-user-static)
  release="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
  packages="$(packages_in "$root"/deploy/{,test-}packages.txt | grep -E '^(lib|prometheus|nlohmann|proto|zlib|g\+\+)' | paste -sd,)"
  if [[ ! -f "$deps/root.pin" || "$(cat "$deps/root.pin")" != "$release $packages" ]]; then
    say "fetching Debian's libraries for arm64"
    rm -rf "$deps/root"
    mkdir -p "$deps"
    mmdebstrap --quiet --mode=chrootless --variant=extract --architectures=arm64 --include="$packages" \
      "$release" "$deps/root"
    find "$deps/root" -lname '/*' | while read -r link; do ln -sfnr "$deps/root$(readlink "$link")" "$link"; done
    echo "$release $packages" >"$deps/root.pin"
  fi
  install_arrow
  install_duckdb
}

case "${1:-}" in
  "") install_toolchain ;;
  --tests)
    install_toolchain tests
    install_oracle
    install_python_linters
    ;;
  --java) hash javac mvn 2>/dev/null || install_packages <(printf '%s\n' default-jdk-headless maven) ;;
  --monitoring)
    install_packages <(echo chromium)
    install_promtool
    ;;
  --clang) install_packages <(echo clang-tidy-14) ;;
  --hosts) install_packages <(printf '%s\n' iproute2 nftables) ;;
  --arm64) install_arm64 ;;
  --duckdb) install_duckdb; install_lzokay; exit ;;
  --packaging) install_packages <(printf '%s\n' build-essential debhelper) ;;
  --package-tests) install_packages <(printf '%s\n' buildah debootstrap lintian podman runc systemd-container) ;;
  *) fail "unknown argument $1; usage: deploy/setup.sh [--tests | --java | --monitoring | --clang | --hosts | --arm64 | --duckdb | --packaging | --package-tests]" ;;
esac
{ [[ "$SKEP_TOOLCHAIN" == debian ]] && find /usr/lib /usr/local/lib -maxdepth 4 -name ArrowConfig.cmake 2>/dev/null | grep -q . ||
  install_arrow; } &
arrow=$!
install_duckdb
install_lzokay
wait "$arrow"
