# Spark with Hive support on the metastore SKEP_SPARK_METASTORE. A recipe for tests/support/interop/servers.sh.
#
# Spark chooses the locations of new databases itself: set SKEP_SPARK_WAREHOUSE to the metastore's warehouse. Its Hive
# client calls get_table, which Hive's metastore 4.0.1 no longer has. SKEP_SPARK_CLIENT=3.1.3 selects that Hive's client.
# SKEP_SPARK_VERSION selects an older Spark; those before 3.3 run on Java 8, which micromamba fetches.
# With Spark 3.5, SKEP_SPARK_TABLE_FORMATS=1 adds Delta, and Iceberg as the catalog `iceberg`.
# shellcheck shell=bash disable=SC2034,SC2154

fetch() { :; }  # PySpark has its own pin, in deploy/spark.txt

fetch_variant() {
  local version="${SKEP_SPARK_VERSION:-}"
  [[ -n "$version" ]] || return 0
  fetch_once "$cache/$version" "$version" \
    python3 -m pip install --quiet --root-user-action=ignore --no-compile --target "$cache/$version" "pyspark==$version"
  [[ "$version" == 3.[0-2].* ]] || return 0
  "$here/servers.sh" fetch java8
  export JAVA_HOME="$cache/../java8/env"
}

is_ready() {
  PYTHONPATH="$root" python3 -B -c 'import sys; from tests.support.hive import spark_client
assert spark_client.run_statement(sys.argv[1], "SELECT 1")' "$1"
}

start() {
  need java "install the package openjdk-17-jre-headless"
  local port client=() packages="$root/build/deps/spark"
  if [[ -n "${SKEP_SPARK_VERSION:-}" ]]; then
    packages="$cache/$SKEP_SPARK_VERSION"
  else
    "$root/deploy/setup-python.sh" --spark
  fi
  if [[ -n "${SKEP_SPARK_CLIENT:-}" ]]; then
    "$here/servers.sh" fetch streaming
    client=(spark.sql.hive.metastore.{version="$SKEP_SPARK_CLIENT",jars="$cache/../streaming/*:$cache/../streaming/lib/*"})
  fi
  if [[ -n "${SKEP_SPARK_TABLE_FORMATS:-}" ]]; then
    local maven_excluded=('*:*') iceberg=org.apache.iceberg.spark formats="$cache/iceberg-1.9.2-delta-3.3.2"
    fetch_once "$formats" "${formats##*/}" maven_fetch "$formats" org.apache.iceberg:iceberg-spark-runtime-3.5_2.12:1.9.2 \
      io.delta:delta-{spark_2.12,storage}:3.3.2
    # Both formats need their extensions and catalogs. Delta would read each table's log in 50 tasks.
    client+=(spark.driver.extraClassPath="$formats/*" spark.sql.catalog.iceberg{="$iceberg.SparkCatalog",.type=hive}
      spark.sql.extensions="$iceberg.extensions.IcebergSparkSessionExtensions,io.delta.sql.DeltaSparkSessionExtension"
      spark.sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog
      spark.databricks.delta.snapshotPartitions=1)
  fi
  port="$(free_ports 1)"
  cd "$state" || return
  # Strict mode refuses an INSERT without a static partition. The UI would open another port, the progress bar would fill
  # the log, and a shuffle would have up to 200 tasks for a few rows.
  spawn spark env PYTHONPATH="$packages" SPARK_LOCAL_IP=127.0.0.1 \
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
