#!/usr/bin/env bash
# Usage: tests/system/spark/run.sh VERSION COMMAND...
#
# Runs the command with that PySpark on PYTHONPATH, after building the jar for it if a source is newer.
# SKEP_SPARK_ALSO_BUILD names another line of Spark whose jar is built too. SKEP_SPARK_ICEBERG=1 fetches Iceberg's runtime
# for that Spark, if there is one, and names it in SKEP_TEST_ICEBERG_JAR. SKEP_SPARK_DELTA=1 does the same for Delta's two jars
# and SKEP_TEST_DELTA_JARS.
set -euo pipefail
root="$(cd "$(dirname "$0")/../../.." && pwd)"
version="$1"; shift
line=4
[[ "$version" != 3.5.* ]] || line=3.5
packages="$root/build/deps/servers/spark/$version"

for built in "$line" ${SKEP_SPARK_ALSO_BUILD:-}; do
  jar="$root/build/spark/skep-spark-$built.jar"
  if [[ ! -f "$jar" || -n "$(find "$root/client/spark" "$root/proto/skep" -newer "$jar")" ]]; then
    mvn --quiet --batch-mode -f "$root/client/spark" -P "spark-$built" package
  fi
done
SKEP_SPARK_VERSION="$version" "$root/tests/support/interop/servers.sh" fetch spark

# Prints the path of the jar GROUP:NAME:VERSION.
fetch_jar() {
  local name="${1#*:}"
  local jar="$packages/${name/:/-}.jar"
  [[ -f "$jar" ]] || mvn --quiet --batch-mode --strict-checksums \
    org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy -Dartifact="$1" -DoutputDirectory="$packages" >&2 || return
  echo "$jar"
}
declare -A iceberg=([3.5]=3.5_2.12:1.9.2 [4.0]=4.0_2.13:1.10.1)
if [[ -n "${SKEP_SPARK_ICEBERG:-}" && -n "${iceberg[${version%.*}]:-}" ]]; then
  SKEP_TEST_ICEBERG_JAR="$(fetch_jar "org.apache.iceberg:iceberg-spark-runtime-${iceberg[${version%.*}]}")"
  export SKEP_TEST_ICEBERG_JAR
fi
if [[ -n "${SKEP_SPARK_DELTA:-}" && "$line" == 3.5 ]]; then
  SKEP_TEST_DELTA_JARS="$(fetch_jar io.delta:delta-spark_2.12:3.3.2),$(fetch_jar io.delta:delta-storage:3.3.2)"
  export SKEP_TEST_DELTA_JARS
fi
PYTHONPATH="$packages:${PYTHONPATH:-}" exec "$@"
