# Spark with Hive support on the metastore SKEP_SPARK_METASTORE. A recipe for tests/interop/servers.sh.
#
# Spark chooses the locations of new databases itself: set SKEP_SPARK_WAREHOUSE to the metastore's warehouse. Its Hive
# client calls get_table, which Hive's metastore 4.0.1 no longer has. SKEP_SPARK_CLIENT=3.1.3 selects that Hive's client.
# shellcheck shell=bash disable=SC2034,SC2154

fetch() { :; }  # PySpark is shared with tests/python, and has its own pin

is_ready() {
  PYTHONPATH="$root/tests/thrift" python3 -B -c 'import sys, spark_client
assert spark_client.run_statement(sys.argv[1], "SELECT 1")' "$1"
}

start() {
  need java "install the package openjdk-17-jre-headless"
  "$root/deploy/setup-python.sh" --spark
  local port client=()
  if [[ -n "${SKEP_SPARK_CLIENT:-}" ]]; then
    "$here/servers.sh" fetch streaming
    client=(spark.sql.hive.metastore.{version="$SKEP_SPARK_CLIENT",jars="$cache/../streaming/*:$cache/../streaming/lib/*"})
  fi
  port="$(free_ports 1)"
  cd "$state" || return
  spawn spark env PYTHONPATH="$root/build/deps/spark" SPARK_LOCAL_IP=127.0.0.1 \
    python3 -B "$here/servers/spark_server.py" "$port" "${client[@]}" \
    spark.hadoop.hive.metastore.uris="${SKEP_SPARK_METASTORE:?}" \
    spark.sql.warehouse.dir="${SKEP_SPARK_WAREHOUSE:-$state/warehouse}" \
    spark.local.dir="$state/tmp" spark.hadoop.hive.exec.scratchdir="$state/scratch" \
    spark.hadoop.hive.exec.dynamic.partition.mode=nonstrict \
    spark.driver.{host,bindAddress}=127.0.0.1 spark.ui.{enabled,showConsoleProgress}=false \
    spark.sql.shuffle.partitions=2 spark.driver.extraJavaOptions="-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
  wait_for 300 is_ready "http://127.0.0.1:$port"
  publish SKEP_TEST_SPARK "http://127.0.0.1:$port"
}
