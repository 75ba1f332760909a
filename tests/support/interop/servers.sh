#!/usr/bin/env bash
# Fetches, starts and stops the servers of the interoperability tests. All listen on loopback only.
#
#   tests/support/interop/servers.sh start NAME   starts an empty server and prints the variables that a client needs,
#                                         as in: eval "$(tests/support/interop/servers.sh start minio)"
#   tests/support/interop/servers.sh env NAME     prints those variables again
#   tests/support/interop/servers.sh crash NAME   kills the server and keeps its data
#   tests/support/interop/servers.sh resume NAME  starts it again on that data, if its recipe defines `resume`
#   tests/support/interop/servers.sh stop NAME    stops the server and removes its data
#   tests/support/interop/servers.sh fetch NAME   only downloads it
#
# Downloads are kept in SKEP_SERVER_CACHE (default build/deps/servers), data and logs in SKEP_SERVER_STATE
# (default build/servers). Programs may share the downloads. Each needs its own SKEP_SERVER_STATE for a server of the same name.
#
# NAME is a recipe in tests/support/interop/servers. It defines `fetch`, which downloads into $cache, and `start`, which
# starts the server with its data in $state, using the functions below. A change to `pin` repeats the download. A
# download that depends on the environment goes through `fetch_once`, in `fetch_variant` or in `start`.
#
# A server runs with the settings that it ships with. A recipe sets addresses, paths, credentials, logs and short
# intervals, and gives the reason for any other setting. Its JVM options limit the heap, shorten the start, and open
# the JDK's modules to programs that are older than those.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
root="$(cd "$here/../../.." && pwd)"

say() { printf 'servers: %s\n' "$*" >&2; }
fail() { say "$@"; exit 1; }

need() {  # need PROGRAM ADVICE
  command -v "$1" >/dev/null || fail "$name needs $1: $2"
}

need_isolation() {  # for a server that listens on every address
  # A new namespace may have tunnel devices, but none has an address or a route.
  if grep -qvE '^Iface|\blo\b' /proc/net/route || grep -qsvw lo /proc/net/if_inet6; then
    fail "$name would listen on every address; start it under: tests/support/interop/isolated.sh $name bash"
  fi
}

recent_java() {  # prints a java of version 24 or later, which it fetches if there is none
  compgen -G '/usr/lib/jvm/*-2[4-9]-*/bin/java' | tail -n 1 && return
  "$here/servers.sh" fetch java25
  echo "$cache/../java25/env/bin/java"
}

free_ports() {  # free_ports COUNT: prints that many unused ports on one line
  python3 - "$1" <<'PYTHON'
import socket, sys
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
print(*(s.getsockname()[1] for s in sockets))
PYTHON
}

locked() {  # locked FILE COMMAND...: waits until no other program has the lock FILE, and holds it for the command
  mkdir -p "$(dirname "$1")"
  # The command's processes do not get the lock, so a server that outlives this script cannot keep it.
  (
    flock 9
    "${@:2}" 9>&-
  ) 9>>"$1"
}

fetch_unless_cached() {
  [[ ! -f "$1/pin" || "$(cat "$1/pin")" != "$2" ]] || return 0
  say "fetching $name $2"
  rm -rf "$1"
  mkdir -p "$1"
  "${@:3}" >&2
  echo "$2" >"$1/pin"
}

fetch_once() {  # fetch_once DIRECTORY PIN COMMAND...: has the command fill the directory, unless it has done so for this pin
  locked "$1.lock" fetch_unless_cached "$@"
}

spawn() {  # spawn PROCESS COMMAND...: runs in the background and logs to $state/PROCESS.log
  local process="$1"; shift
  SKEP_SERVER_OWNER="$state" setsid "$@" </dev/null >"$state/$process.log" 2>&1 &
  echo $! >"$state/$process.pid"
}

wait_for() {  # wait_for SECONDS COMMAND...: until the command succeeds
  local deadline=$((SECONDS + $1)) file; shift
  until "$@" >/dev/null 2>&1; do
    for file in "$state"/*.pid; do
      if ! kill -0 "$(cat "$file")" 2>/dev/null || ((SECONDS > deadline)); then
        tail -n 20 "${file%.pid}.log" >&2
        fail "$name did not start; the logs are in $state"
      fi
    done
    sleep 0.2
  done
}

publish() {  # publish VARIABLE VALUE: for clients of the server
  printf 'export %s=%q\n' "$1" "$2" >>"$state/env"
}

maven_excluded=()  # GROUP:ARTIFACT of the dependencies that maven_fetch leaves out; either may be *
maven_fetch() {  # maven_fetch DIRECTORY GROUP:ARTIFACT:VERSION...: the jars and their run-time dependencies
  need mvn "install the package maven"
  local target="$1" pom coordinates group artifact version excluded; shift
  pom="$(mktemp "$cache/pom-XXXXXX.xml")"
  {
    echo '<project><modelVersion>4.0.0</modelVersion>'
    echo "<groupId>skep</groupId><artifactId>$name</artifactId><version>0</version><dependencies>"
    for coordinates; do
      IFS=: read -r group artifact version <<<"$coordinates"
      echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId>"
      echo "<version>$version</version><exclusions>"
      for excluded in "${maven_excluded[@]}"; do
        echo "<exclusion><groupId>${excluded%:*}</groupId><artifactId>${excluded#*:}</artifactId></exclusion>"
      done
      echo '</exclusions></dependency>'
    done
    echo '</dependencies></project>'
  } >"$pom"
  maven_dependency copy-dependencies -f "$pom" -DincludeScope=runtime -DoutputDirectory="$target"
  mv "$pom" "$cache/pom.xml"
}

maven_dependency() {  # maven_dependency GOAL OPTION...
  # Maven does not lock its local repository.
  locked "$(dirname "$cache")/maven.lock" mvn --quiet --batch-mode --strict-checksums \
    "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:$1" "${@:2}" >&2
}

# A pid file can outlive its process, so the process must prove that it is ours.
is_ours() { grep -qzxF "SKEP_SERVER_OWNER=$state" "/proc/$1/environ" 2>/dev/null; }

stop_processes() {
  local file pid
  for file in "$state"/*.pid; do
    [[ -f "$file" ]] || continue
    pid="$(cat "$file")"
    if is_ours "$pid"; then kill -KILL -- "-$pid"; fi
    while is_ours "$pid"; do sleep 0.1; done
  done
}

if (($# != 2)); then sed -n '2,13p' "$0" >&2; exit 2; fi
name="$2"
recipe="$here/servers/$name.sh"
[[ "$name" != */* && -f "$recipe" ]] ||
  fail "there is no server '$name'; choose from: $(basename -s .sh "$here"/servers/*.sh | xargs)"
cache="$(realpath -m "${SKEP_SERVER_CACHE:-$root/build/deps/servers}/$name")"
state="$(realpath -m "${SKEP_SERVER_STATE:-$root/build/servers}/$name")"
pin=
fetch_variant() { :; }
# shellcheck source=/dev/null
source "$recipe"

fetch_all() {
  fetch_once "$cache" "$pin" fetch
  fetch_variant
}

is_running() {
  local file
  for file in "$state"/*.pid; do
    if [[ -f "$file" ]] && is_ours "$(cat "$file")"; then return 0; fi
  done
  return 1
}

start_empty() {
  ! is_running || fail "$name is already running in $state; use it with 'env $name', end it with 'stop $name'," \
    "or set SKEP_SERVER_STATE to another directory"
  rm -rf "$state"
  mkdir -p "$state"
  trap stop_processes EXIT
  start >&2
  trap - EXIT
  cat "$state/env"
}

print_env() {
  [[ -f "$state/env" ]] || fail "$name is not running; run: $0 start $name"
  cat "$state/env"
}

remove() {
  stop_processes
  rm -rf "$state"
}

case "$1" in
  fetch) fetch_all ;;
  start)
    fetch_all
    locked "$state.lock" start_empty
    ;;
  env) locked "$state.lock" print_env ;;
  crash) locked "$state.lock" stop_processes ;;
  resume) locked "$state.lock" resume >&2 ;;
  stop) locked "$state.lock" remove ;;
  *) fail "unknown command '$1'; use start, env, crash, resume, stop or fetch" ;;
esac
