"""What the operating and migration pages take for granted: a running daemon, a table, a damaged file, a second site.

Each page gets a host of its own below a temporary directory, to which `on_host` moves the paths and addresses of an example.
"""

import re
import sys

from tests.support.paths import ROOT

PATHS = re.compile(r"(?<![\w/.:])/(?=(?:warehouse|disk2|backup|mnt|tmp|etc/skep|etc/hive|run/skep|var/lib/skep)\b)")
ADDRESSES = re.compile(r"\b(main|standby|other):7083\b")
ASKS = re.compile(r"skepctl (repair|promote|failback|erase) (?!.*--dry-run)")

# A daemon `main`, and the means to start others. Each listens only on a socket in the host's directory.
HOST = """
mkdir -p etc/skep etc/hive/conf run/skep var/lib/skep warehouse disk2/warehouse backup mnt tmp
cat > etc/skep/skepd.toml <<END
[server]
listen = ["unix:$HOME/main.sock"]
[store]
path = "$HOME/var/lib/skep/skep.db"
[warehouse]
roots = ["$HOME/warehouse", "$HOME/disk2/warehouse"]
[compactor]
workers = 1
[txn]
timeout = "5m"
END
skepd() { command skepd --config "$HOME/etc/skep/skepd.toml" "$@"; }
answers() { until skepctl status -e "unix:$HOME/$1.sock"; do kill -0 $! || { cat $1.log; return 1; }; sleep 0.05; done; }
start() { command skepd --config "$HOME/etc/skep/skepd.toml" >>main.log 2>&1 & daemon=$!; answers main; }
stop() { kill $daemon && wait $daemon; }
second() {
  mkdir -p $1/warehouse && touch $1/skepd.toml &&
  { command skepd --config $1/skepd.toml --server.listen "unix:$HOME/$1.sock" --store.path "$HOME/$1/skep.db" \\
      --warehouse.roots "$HOME/$1/warehouse" >>$1.log 2>&1 & } && answers $1
}
insert() { for id in "$@"; do echo "INSERT INTO sales.orders VALUES ($id, 'new', '2026-10-01');"; done | skepctl sql -f -; }
export SKEP_ENDPOINT=unix:$HOME/main.sock
start
"""

ORDERS = """
skepctl sql "CREATE DATABASE sales; CREATE TABLE sales.orders (id INT, status STRING) PARTITIONED BY (day DATE)"
insert 1 2 3
"""

# The same table in the warehouse, but written by another system.
OF_HIVE = f"""
second hive
export SKEP_ENDPOINT=unix:$HOME/hive.sock
{ORDERS}
export SKEP_ENDPOINT=unix:$HOME/main.sock
cp -r hive/warehouse/sales.db warehouse
echo "CREATE TABLE sales.orders (id INT, status STRING) PARTITIONED BY (day DATE) STORED AS ORC \\
  TBLPROPERTIES ('transactional'='true')" > orders.sql
mkdir ddl && cp orders.sql ddl
echo sales.orders:3::: > ids.txt
"""

PARTITION = "warehouse/sales.db/orders/day=2026-10-01"

HIVE2_TABLE = """
from pathlib import Path
from hive2_files import DDL, INSERT, UPDATE, write_events
write_events(Path("warehouse/sales.db/old/delta_0000001_0000001_0000"), [(INSERT, 1, 0, 1, (1, "new"))], INSERT)
write_events(Path("warehouse/sales.db/old/delta_0000002_0000002_0000"), [(UPDATE, 1, 0, 2, (1, "paid"))], UPDATE)
Path("old.sql").write_text(DDL)
"""

HIVE_SITE = """
cat > etc/hive/conf/hive-site.xml <<END
<configuration>
  <property><name>hive.metastore.warehouse.dir</name><value>$HOME/warehouse</value></property>
  <property><name>hive.txn.timeout</name><value>600</value></property>
</configuration>
END
mkdir etc/skep/conf.d
"""

# For each page, what happens before the first example that begins with a key.
SITUATIONS = {
    "assess": {"": OF_HIVE},
    "backup": {
        "": ORDERS,
        # The store and its archive are lost, some writes after the backup.
        "skepd restore": """
            insert 4 5 6 7 8 9
            stop
            BACKUP=$(ls "$HOME"/var/lib/skep/backup/*.backup)
            rm -r var/lib/skep/skep.db* var/lib/skep/backup/archive-*
            """},
    "compaction": {
        "": ORDERS + 'skepctl sql "CREATE DATABASE archive"',
        "skepd worker": "insert 5",
        "ALTER TABLE sales.orders COMPACT": "insert 4",
        "skepctl explain compaction": """
            echo "[initiator]" >> etc/skep/skepd.toml && echo "enabled = false" >> etc/skep/skepd.toml
            skepctl reload
            skepctl sql "CREATE DATABASE web; CREATE TABLE web.clicks (n INT)"
            seq 12 | sed 's/.*/INSERT INTO web.clicks VALUES (&);/' | skepctl sql -f -
            """},
    "existing-tables": {"": OF_HIVE},
    "hive3": {"": ORDERS},
    "iceberg": {"": ORDERS + 'skepctl sql "CREATE DATABASE lake"'},
    "monitoring": {},
    "moving-tables": {
        "": OF_HIVE,
        "skepctl export": "second other",
        "EXPORT TABLE": "rm -r mnt/orders.export",
        "skepctl compact '*.*' --upgrade": f"""
            PYTHONPATH="{ROOT}/tests/system/file-formats:$PYTHONPATH" '{sys.executable}' -c '{HIVE2_TABLE}'
            skepctl register table sales.old "$HOME/warehouse/sales.db/old" --ddl old.sql
            """},
    "operations": {"skepctl reload": """sed -i 's/workers = 1/workers = 4/; s/"5m"/"10m"/' etc/skep/skepd.toml"""},
    "repair": {
        "": ORDERS + f"skepctl backup\ncp -r warehouse backup\nrm {PARTITION}/delta_0000002_0000002_0000/bucket_*",
        "skepctl repair sales.orders --accept-loss": f"rm {PARTITION}/delta_0000003_0000003_0000/bucket_*",
        # Another system has gone on writing the table.
        "skepctl repair sales.orders --committed": f"""
            second hive
            export SKEP_ENDPOINT=unix:$HOME/hive.sock
            {ORDERS}
            insert 4 5 6 7 8 9 10 11 12
            export SKEP_ENDPOINT=unix:$HOME/main.sock
            cp -r hive/{PARTITION}/delta_000001[12]_* {PARTITION}
            """},
    "replace-metastore": {"": HIVE_SITE + "touch etc/skep/hive.keytab"},
    "replicas": {"": ORDERS + "second standby"},
    "security": {"[server]": "mv server.crt server.key etc/skep && touch etc/skep/tokens"},
    "warehouse": {"": ORDERS},
}


def on_host(code: str, home: str) -> str:
    return ADDRESSES.sub(rf"unix:{home}/\1.sock", PATHS.sub(f"{home}/", code))


def as_shown(output: str, home: str) -> str:
    return re.sub(rf"unix:{re.escape(home)}/(\w+)\.sock", r"\1:7083", output).replace(f"{home}/", "/")


def confirmed(command: str) -> str:
    """The examples have no terminal on which a command could ask."""
    return ASKS.sub(r"\g<0>--yes ", command)
