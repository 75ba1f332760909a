# The program spark-sql of Spark 3.5, in `home`. A recipe for tests/support/interop/servers.sh that is only fetched.
# shellcheck shell=bash disable=SC2034,SC2154
pin=3.5.6

fetch() {
  SKEP_SPARK_VERSION=$pin "$here/servers.sh" fetch spark
  ln -s "../spark/$pin/pyspark" "$cache/home"
}

start() { fail "$name is no server; use fetch"; }
