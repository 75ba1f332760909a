# The jars of Hadoop's client for S3, in the version SKEP_HADOOP_VERSION. A recipe for tests/support/interop/servers.sh.
# shellcheck shell=bash disable=SC2034,SC2154

fetch() { :; }

start() {
  local jars="$cache/${SKEP_HADOOP_VERSION:?}"
  fetch_once "$jars" "$SKEP_HADOOP_VERSION" maven_fetch "$jars" "org.apache.hadoop:hadoop-aws:$SKEP_HADOOP_VERSION"
  publish SKEP_TEST_S3A "$jars/*"
}
