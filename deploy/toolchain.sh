# shellcheck shell=bash
# Sourced by the scripts that build. Chooses where the compiler and the libraries come from, unless SKEP_TOOLCHAIN says:
#
#   debian   Debian's packages, on Debian if they are installed or the user may install them
#   conda    the pinned packages of deploy/portable, in build/deps/conda; nothing outside build/ is changed
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"

packages_in() { cat "$@" | grep -v '^#'; }

# A package may be installed under another name that provides it, as Debian 13's libraries that end in t64 are.
missing_packages() {  # missing_packages LIST...
  packages_in "$@" | grep -vxFf <(
    dpkg-query -W -f='${db:Status-Status} ${Package} ${Provides}\n' | sed -n 's/^installed //p' | tr -s ', ' '\n')
}

can_use_debian() {
  local answer
  command -v dpkg-query >/dev/null || return
  [[ -n "$(missing_packages "$root/deploy/packages.txt")" ]] || return 0
  grep -qsE '^VERSION_CODENAME=(bookworm|trixie)$' /etc/os-release && command -v apt-get >/dev/null || return
  ((EUID == 0)) || answer="$(LC_ALL=C sudo -nv 2>&1)" || [[ "$answer" == *"password is required"* ]]
}

if [[ -z "${SKEP_TOOLCHAIN:-}" ]]; then
  if can_use_debian; then SKEP_TOOLCHAIN=debian; else SKEP_TOOLCHAIN=conda; fi
fi
export SKEP_TOOLCHAIN
case "$SKEP_TOOLCHAIN" in
  debian) ;;
  conda)
    export PATH="$root/build/deps/conda/bin:$PATH" CMAKE_TOOLCHAIN_FILE="$root/deploy/cmake/CondaToolchain.cmake"
    export PYTHONNOUSERSITE=1 XDG_CACHE_HOME="$root/build/cache" npm_config_cache="$root/build/cache/npm"
    export npm_config_update_notifier=false NODE_DISABLE_COMPILE_CACHE=1
    # The installers would trust only their own authorities, and not those that a site's proxy needs.
    for file in "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
      [[ ! -f "$file" ]] || export PIP_CERT="${PIP_CERT:-$file}" NODE_EXTRA_CA_CERTS="${NODE_EXTRA_CA_CERTS:-$file}" \
        CONDA_SSL_VERIFY="${CONDA_SSL_VERIFY:-$file}" MAMBA_SSL_VERIFY="${MAMBA_SSL_VERIFY:-$file}"
    done
    # They would bring in the libraries of another environment.
    unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS CMAKE_PREFIX_PATH CONDA_PREFIX LD_LIBRARY_PATH PKG_CONFIG_PATH PYTHONHOME
    ;;
  *) echo "SKEP_TOOLCHAIN is $SKEP_TOOLCHAIN; set it to debian or conda, or unset it" >&2; exit 2 ;;
esac

# Configures build/PRESET, unless it has these settings already. A directory keeps its other settings, except when the toolchain changes.
configure() {  # configure PRESET [NAME=VALUE...]
  local preset="$1" build="$root/build/$1" toolchain="SKEP_TOOLCHAIN=$SKEP_TOOLCHAIN" setting missing=(); shift
  for setting in "$toolchain" "$@"; do
    [[ -f "$build/build.ninja" ]] && grep -qx "${setting/=/:[A-Z]*=}" "$build/CMakeCache.txt" || missing+=("-D$setting")
  done
  ((${#missing[@]})) || return 0
  [[ "${missing[0]}" != "-D$toolchain" ]] || missing=(--fresh "-D$toolchain" "${@/#/-D}")
  cmake -S "$root" --preset "$preset" --no-warn-unused-cli "${missing[@]}" >/dev/null
}
