#!/usr/bin/env bash
# Runs inside the root that clean_root.sh boots, where /old and /new hold two revisions of the packages.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive
trap 'echo "FAILED at line $LINENO: $BASH_COMMAND"; journalctl --no-pager -n 30 -u "skep*"' ERR
as() { runuser -u "$1" -- "${@:2}"; }
orders() { as ann skepctl sql "SELECT * FROM sales.orders ORDER BY id" -o csv; }
main_pid() { systemctl show --value --property MainPID skepd; }
wait_for() { timeout 30 bash -c "until $1; do sleep 0.2; done" || { echo "timed out: $1"; journalctl -n 20 -u skepd; false; }; }
systemctl is-system-running --wait >/dev/null || true

echo "== install"
apt-get install -qq --no-install-recommends /old/skep-*.deb >/dev/null
systemctl is-active skepd
[[ "$(systemctl is-enabled skep-worker skep-backup.timer | sort -u)" == disabled ]]

echo "== the worked example, as an ordinary user"
useradd --groups skep ann
useradd stranger
as ann skepctl sql -f /usr/share/doc/skep/examples/orders.sql
rows="$(orders)"
(($(wc -l <<<"$rows") > 1))
wait_for "skepctl show compactions sales.orders | grep -qi succeeded"
as stranger skepctl status 2>/dev/null && false

echo "== the worker, backups, a reload and a crash"
printf '[compactor]\nworkers = 0\n' >/etc/skep/conf.d/local.toml
systemctl reload skepd
systemctl start skep-worker skep-backup.service
ls /var/lib/skep/backup/*.backup
as ann skepctl sql "UPDATE sales.orders SET status = status"
as ann skepctl compact sales.orders --type major --wait --timeout 60s
journalctl -u skep-worker | grep compaction.done
systemctl kill --signal KILL skepd
wait_for "skepctl status >/dev/null 2>&1"

echo "== an ingest from Kafka, with librdkafka's mock cluster as the broker"
apt-get install -qq --no-install-recommends kcat >/dev/null
sleep infinity | kcat -P -t unused -b unused -X test.mock.num.brokers=1 >/tmp/broker 2>&1 &
wait_for "grep -q 127.0.0.1: /tmp/broker"
broker="$(grep -om1 '127.0.0.1:[0-9]*' /tmp/broker)"
clicks() { echo "[ \"\$(skepctl sql 'SELECT sum(n) FROM sales.clicks' -o hive)\" = $1 ]"; }
as ann skepctl sql "CREATE TABLE sales.clicks (n INT)"
kcat -b "$broker" -t clicks -P <<<'{"n": 1}'
mkdir -p /etc/skep/kafka
echo "ARGUMENTS=sales.clicks --kafka $broker --topic clicks --commit-every 1s" >/etc/skep/kafka/clicks.conf
systemctl start skep-kafka@clicks
wait_for "$(clicks 1)"
systemctl kill --signal KILL skep-kafka@clicks
kcat -b "$broker" -t clicks -P <<<'{"n": 2}'
wait_for "$(clicks 3)"

echo "== the port admits the socket's group, and nobody else"
as ann skepctl -e 127.0.0.1:7083 status >/dev/null
as stranger skepctl -e 127.0.0.1:7083 status && false

echo "== authentication"
skepctl token create bot --role reader >/tmp/token
printf '[auth]\nenabled = true\ntoken_file = "/etc/skep/tokens"\nwriters = ["ann"]\n' >>/etc/skep/conf.d/local.toml
printf '[audit]\ntarget = "/var/log/skep/audit.jsonl"\n' >>/etc/skep/conf.d/local.toml
systemctl restart skepd
[[ "$(orders)" == "$rows" ]]
as stranger skepctl status && false
as stranger skepctl status --token-file /tmp/token >/dev/null
grep '"user":"stranger".*PERMISSION_DENIED' /var/log/skep/audit.jsonl
systemctl start skep-backup.service
echo mistake >>/etc/skep/tokens
systemctl reload skepd 2>/dev/null && false
sed -i /mistake/d /etc/skep/tokens
systemctl reload skepd

echo "== upgrade"
echo "# mine" >>/etc/skep/skepd.toml
before="$(main_pid)"
apt-get install -qq --no-install-recommends /new/skep-*.deb >/dev/null
systemctl is-active skepd skep-worker
[[ "$(main_pid)" != "$before" && "$(orders)" == "$rows" ]]
grep -qx "# mine" /etc/skep/skepd.toml

echo "== purge"
systemctl restart skep-kafka@clicks
apt-get purge -qq skep-server skep-client skep-common >/dev/null
[[ "$(systemctl is-active skepd skep-worker skep-kafka@clicks | sort -u)" == inactive ]]
[[ ! -e /etc/skep/skepd.toml && ! -e /var/log/skep && ! -e /usr/lib/skep && ! -e /usr/sbin/skepd ]]
[[ -s /var/lib/skep/skep.db && -d /var/lib/skep-warehouse/sales.db/orders ]]

echo "== install again"
apt-get install -qq --no-install-recommends /new/skep-*.deb >/dev/null
[[ "$(orders)" == "$rows" ]]

echo "== a late mount does not end the restarts, and a full disk does not trip the watchdog"
mkdir /etc/systemd/system/skepd.service.d
printf '[Service]\nReadWritePaths=/late\nRestartSec=100ms\nWatchdogSec=3s\n' >/etc/systemd/system/skepd.service.d/test.conf
# The log has room set aside, which would take long to use up.
printf '[monitor]\nlisten = "127.0.0.1:7084"\n[store]\nform = "tables"\n' >/etc/skep/conf.d/local.toml
systemctl stop skepd
mount -t tmpfs -o size=300m,uid=skep,gid=skep tmpfs /var/lib/skep
systemctl daemon-reload
systemctl start skepd 2>/dev/null && false
wait_for "[ \$(systemctl show --value --property NRestarts skepd) -gt 10 ]"
mkdir /late
wait_for "skepctl status >/dev/null 2>&1"
before="$(main_pid)"
cat /dev/zero >/var/lib/skep/filler 2>/dev/null || true
wait_for "skepctl status | grep -q 'disk full'"
exec 3<>/dev/tcp/127.0.0.1/7084
printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3
[[ "$(cat <&3)" == *503*"disk full"* ]]
sleep 7
[[ "$(main_pid)" == "$before" ]]
rm /var/lib/skep/filler
wait_for "skepctl create database recovered"
echo "the packages passed"
