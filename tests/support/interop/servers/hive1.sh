# The same as hive2.sh with Apache Hive 1.2. A recipe for tests/support/interop/servers.sh.
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=hive2.sh
source "$here/servers/hive2.sh"
hive=1.2.2 streaming=1.2.2
modules=(exec metastore common)
pin=$hive-$hadoop
