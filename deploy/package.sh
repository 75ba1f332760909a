#!/usr/bin/env bash
# Builds the Debian packages into build/packages, or with --portable a tarball, an RPM and wheels for any Linux.
#
#   deploy/package.sh [--portable] [--build DIR] [--output DIR] [--revision N]
#
# Without --build, which packages a finished build as it is, the preset release or portable is built first. DEBFULLNAME and
# DEBEMAIL name the maintainer of the Debian packages.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
build="" output="$root/build/packages" revision=1 portable=0
while (($#)); do
  case "$1:${2:+given}" in
    --portable:*) portable=1; shift; continue ;;
    --build:given) build="$(realpath -e "$2")" ;;
    --output:given) output="$2" ;;
    --revision:given) revision="$2" ;;
    *) sed -n '2,7p' "$0"; exit 2 ;;
  esac
  shift 2
done

if ((portable)); then
  SKEP_TOOLCHAIN=conda
  # shellcheck source=deploy/toolchain.sh
  source "$root/deploy/toolchain.sh"
  "$root/deploy/setup.sh"
  "$root/deploy/setup-python.sh"
  "$root/deploy/portable/install.sh" packaging packaging
  if [[ -z "$build" ]]; then
    build="$root/build/portable"
    for environment in packaging conda; do  # only the Python module differs
      cmake -S "$root" --preset portable -U '*Python_*' -U 'NB_*' -DPython_EXECUTABLE="$root/build/deps/$environment/bin/python3" >/dev/null
      cmake --build "$build" -j "$(nproc)" --target skepd skepctl skep_python >&2
    done
  fi
  exec "$root/build/deps/packaging/bin/python3" -B "$root/deploy/portable/make_packages.py" "$build" "$output" "$revision"
fi

"$root/deploy/setup.sh" --packaging
if [[ -z "$build" ]]; then
  "$root/deploy/setup.sh"
  build="$root/build/release"
  "$root/deploy/build.sh" release
fi

version="$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")"
maintainer="${DEBFULLNAME:-The Skep authors} <${DEBEMAIL:-packages@skep.invalid}>"
# Only skepd links the database clients, and MariaDB's headers conflict with MySQL's.
libraries="$(grep -E -- '-dev$|^pkg-config$|^protobuf-compiler' "$root/deploy/packages.txt" |
  grep -vxE 'lib(mariadb|pq)-dev' | paste -sd,)"
time="${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || date +%s)}"

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/skep" "$output"
cp -r "$root/deploy/debian" "$work/skep"
control="$(<"$root/deploy/debian/control")"
control="${control/@MAINTAINER@/"$maintainer"}"
echo "${control/@LIBRARIES@/"$libraries"}" >"$work/skep/debian/control"
cat >"$work/skep/debian/changelog" <<END
skep ($version-$revision) bookworm; urgency=medium

  * Skep $version.

 -- $maintainer  $(date -R -u -d "@$time")
END
(cd "$work/skep" && SKEP_BUILD="$build" DEB_BUILD_OPTIONS=noautodbgsym dpkg-buildpackage --build=binary --no-sign >&2)
mv "$work"/*.deb "$output"
ls "$output"/*_"$version-$revision"_*.deb
