# Apache Hive 2.3's Driver, compactor, streaming client and metastore in one process, with Derby and MapReduce in local mode. A
# recipe for tests/support/interop/servers.sh. OldHive.java describes the protocol.
#
# SKEP_HIVE_WAREHOUSE is the directory of its tables. SKEP_HIVE_COMPILER=4 turns on Java's optimising compiler, for benchmarks.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=metastore.sh
source "$here/servers/metastore.sh"  # for its helpers
hive=2.3.10 streaming=2.3.9 hadoop=2.10.2
modules=(exec metastore common llap-{client,common,tez})
pin=$hive-$hadoop

fetch() {
  "$here/servers.sh" fetch java8
  # Some of these are not in Maven's default repository, and the others are large. What is needed of them is named below.
  maven_excluded=({org.pentaho,eigenbase,co.cask.tephra,org.apache.{hadoop,hbase,hive,hive.hcatalog,slider}}':*'
    {org.eclipse.jetty.{aggregate,orbit},org.mortbay.jetty,com.sun.jersey,com.nimbusds,tomcat,org.codehaus.groovy}':*'
    org.slf4j:slf4j-{log4j12,reload4j} org.apache.logging.log4j:log4j-web jdk.tools:jdk.tools)
  local module artifacts=(org.apache.hive.hcatalog:hive-hcatalog-{core:"$hive",streaming:"$streaming"})
  for module in "${modules[@]}"; do artifacts+=("org.apache.hive:hive-$module:$hive"); done
  maven_fetch "$cache/lib" "${artifacts[@]}" com.fasterxml.jackson.core:jackson-{annotations,core,databind}:2.12.7 \
    org.apache.hadoop:hadoop-{auth,common,hdfs{,-client},archives,yarn-{api,common},mapreduce-client-{common,core,jobclient}}:$hadoop
  maven_dependency copy -f "$cache/pom.xml" -Dartifact="org.apache.hive:hive-cli:$hive" -DoutputDirectory="$cache/lib"
  mv "$cache/lib/hive-exec-$hive.jar" "$cache"  # its copies of other libraries must come first on the class path
}

start() {
  local port metastore java="$cache/../java8/env/bin" jar classes="$state/conf:$cache/hive-exec-$hive.jar"
  read -r port metastore < <(free_ports 2)
  mkdir "$state/conf" "$state/tmp"
  for jar in "$cache"/lib/*.jar; do [[ "$jar" == *reload4j* ]] || classes+=":$jar"; done
  local site=(
    javax.jdo.option.ConnectionURL='jdbc:derby:memory:metastore;create=true' datanucleus.schema.autoCreateAll=true
    hive.metastore.schema.verification=false hive.metastore.warehouse.dir="file:${SKEP_HIVE_WAREHOUSE:?}"
    # Hive ships without transactions, and these are what its manual asks for.
    hive.txn.manager=org.apache.hadoop.hive.ql.lockmgr.DbTxnManager hive.support.concurrency=true
    hive.enforce.bucketing=true hive.exec.dynamic.partition.mode=nonstrict
    hive.exec.{,local.}scratchdir="$state/scratch" hive.querylog.location="$state/tmp"
    # There is no bin/hadoop to start the child JVM of a map join.
    hive.auto.convert.join=false
    hive.input.format=org.apache.hadoop.hive.ql.io.HiveInputFormat  # the default fails in a MERGE from constants
    hive.warehouse.subdir.inherit.perms=false  # it starts several processes for each file
    hive.exec.counters.pull.interval=20
  )
  site_xml "${site[@]}" >"$state/conf/hive-site.xml"
  site_xml hadoop.tmp.dir="$state/tmp" fs.file.impl=PlainFileSystem >"$state/conf/core-site.xml"
  # Each map task allocates the buffer for sorting, and the default is 100 MB.
  site_xml mapreduce.{jobtracker.staging.root.dir="$state/staging",task.io.sort.mb=16} \
    mapreduce.client.{completion,progressmonitor}.pollinterval=20 >"$state/conf/mapred-site.xml"
  printf '%s\n' appender.out.{type=Console,name=out,layout.type=PatternLayout} rootLogger.{level=warn,appenderRef.out.ref=out} \
    >"$state/conf/log4j2.properties"
  printf '%s\n' log4j.rootLogger=WARN,out log4j.appender.out{=org.apache.log4j.ConsoleAppender,.layout=org.apache.log4j.SimpleLayout} \
    >"$state/conf/log4j.properties"
  cd "$state" || return
  "$java/javac" -J-XX:TieredStopAtLevel=1 -proc:none -nowarn -cp "$classes" -d conf "$here"/servers/{OldHive,PlainFileSystem}.java
  spawn hive "$java/java" -Xmx2g -Xverify:none -XX:+UseSerialGC -XX:TieredStopAtLevel="${SKEP_HIVE_COMPILER:-1}" \
    -Duser.timezone=UTC -Dfile.encoding=UTF-8 -Djava.io.tmpdir="$state/tmp" -cp "$classes" OldHive "$port" "$metastore"
  wait_for 180 grep -qx listening "$state/hive.log"
  publish SKEP_TEST_HIVE "127.0.0.1:$port"
  publish SKEP_TEST_HIVE_LOG "$state/hive.log"
  publish SKEP_TEST_METASTORE "thrift://127.0.0.1:$metastore"
}
