# PostgreSQL with its default, durable settings. A recipe for tests/interop/servers.sh.
# shellcheck shell=bash disable=SC2034,SC2154

fetch() { :; }

start() {
  local bin port as=()
  bin="$(compgen -G '/usr/lib/postgresql/*/bin/initdb' | tail -n 1)" || fail "install the package postgresql"
  bin="${bin%/*}"
  port="$(free_ports 1)"
  mkdir "$state/data"
  cd "$state" || return
  if ((EUID == 0)); then  # it refuses to run as root
    chown nobody data
    chmod o+x "$state/.."
    as=(setpriv --reuid nobody --regid nogroup --clear-groups)
  fi
  "${as[@]}" "$bin/initdb" --auth=trust --username=hive --no-sync data >/dev/null
  spawn postgres "${as[@]}" "$bin/postgres" -D data -h 127.0.0.1 -p "$port" -k ""
  wait_for 60 "$bin/pg_isready" -h 127.0.0.1 -p "$port"
  publish SKEP_TEST_POSTGRES "postgresql://127.0.0.1:$port/postgres?user=hive"
}
