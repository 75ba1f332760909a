# Trino with the catalogs `hive` and `iceberg` on the metastore SKEP_TRINO_METASTORE. A recipe for
# tests/support/interop/servers.sh.
#
# SKEP_TRINO_CATALOG holds more lines for the properties of `hive`. Trino needs Java 24 or later. That is
# SKEP_TRINO_JAVA, or else one under /usr/lib/jvm, or else it is fetched.
# With SKEP_TRINO_SECOND_METASTORE, there is also the catalog `skep` on that metastore.
# shellcheck shell=bash disable=SC2034,SC2154
version=476
pin="$version hive iceberg"
sha256=cfd5accde17e8ebd251eeeb78aed1f490e77bb3a164d95a0f454bf8a7c1cbd3f

fetch() {
  need mvn "install the package maven"
  maven_dependency copy -Dartifact="io.trino:trino-server:$version:tar.gz" -DoutputDirectory="$cache"
  sha256sum --quiet --check <<<"$sha256 $cache/trino-server-$version.tar.gz"
  # The plugins share their files through hard links, so all must be unpacked.
  tar -xzf "$cache"/*.tar.gz -C "$cache" --strip-components=1
  rm "$cache"/*.tar.gz
  find "$cache/plugin" -mindepth 1 -maxdepth 1 ! -name hive ! -name iceberg -exec rm -r {} +
}

# Queries fail until the server has also discovered itself as a worker.
is_ready() {
  PYTHONPATH="$root" python3 -B -c 'import sys; from tests.support.hive import trino_client
assert trino_client.run_statement(sys.argv[1], "SELECT node_id FROM system.runtime.nodes")' "$1"
}

start() {
  local java port
  java="${SKEP_TRINO_JAVA:-$(recent_java)}"
  [[ -x "$java" ]] || fail "trino needs Java 24 or later; set SKEP_TRINO_JAVA"
  port="$(free_ports 1)"
  mkdir -p "$state/etc/catalog"
  # One node is coordinator and worker, as in Trino's instructions for a single machine, which also ask for the JVM's allowAttachSelf.
  printf '%s\n' coordinator=true node-scheduler.include-coordinator=true node.environment=test \
    node.{bind-ip,internal-address}=127.0.0.1 http-server.http.port="$port" discovery.uri="http://127.0.0.1:$port" \
    plugin.dir="$cache/plugin" >"$state/etc/config.properties"
  # A catalog has no filesystem until one is enabled. Hadoop's serves local paths and HDFS.
  printf '%s\n' connector.name=hive hive.metastore.uri="${SKEP_TRINO_METASTORE:?}" fs.hadoop.enabled=true \
    "${SKEP_TRINO_CATALOG:-}" >"$state/etc/catalog/hive.properties"
  printf '%s\n' connector.name=iceberg hive.metastore.uri="$SKEP_TRINO_METASTORE" fs.hadoop.enabled=true \
    >"$state/etc/catalog/iceberg.properties"
  [[ -z "${SKEP_TRINO_SECOND_METASTORE:-}" ]] ||
    printf '%s\n' connector.name=hive hive.metastore.uri="$SKEP_TRINO_SECOND_METASTORE" fs.hadoop.enabled=true \
      >"$state/etc/catalog/skep.properties"
  cd "$state" || return
  spawn trino "$java" -Xmx2G -XX:+UseG1GC -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256M \
    -Djdk.attach.allowAttachSelf=true -Dconfig=etc/config.properties -cp "$cache/lib/*" io.trino.server.TrinoServer
  wait_for 300 is_ready "http://127.0.0.1:$port"
  sleep 11  # the list of workers and the scheduler's copy of it are each refreshed every 5 seconds
  publish SKEP_TEST_TRINO "http://127.0.0.1:$port"
}
