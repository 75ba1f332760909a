# An MIT Kerberos KDC with the principals hive/localhost and skep. A recipe for tests/interop/servers.sh.
# shellcheck shell=bash disable=SC2034,SC2154
pin=system

fetch() { :; }

start() {
  local realm=SKEP.TEST port principal
  PATH="$PATH:/usr/sbin"
  need krb5kdc "install the package krb5-kdc"
  need kadmin.local "install the package krb5-admin-server"
  need kinit "install the package krb5-user"
  port="$(free_ports 1)"
  export KRB5_CONFIG="$state/krb5.conf" KRB5_KDC_PROFILE="$state/krb5.conf"
  cat >"$KRB5_CONFIG" <<CONF
[libdefaults]
  default_realm = $realm
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  $realm = {
    kdc = 127.0.0.1:$port
    kdc_listen = 127.0.0.1:$port
    kdc_tcp_listen = 127.0.0.1:$port
    database_name = $state/principals
    key_stash_file = $state/stash
  }
CONF
  kdb5_util create -s -r $realm -P skeptest
  for principal in hive/localhost skep; do
    kadmin.local -q "addprinc -randkey $principal"
    kadmin.local -q "ktadd -k $state/${principal%/*}.keytab $principal"
  done
  spawn kdc krb5kdc -n
  wait_for 30 kinit -c MEMORY: -kt "$state/skep.keytab" skep
  publish KRB5_CONFIG "$KRB5_CONFIG"
  publish SKEP_TEST_KEYTABS "$state"
}
