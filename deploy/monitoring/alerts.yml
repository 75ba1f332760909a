# Prometheus alerting rules. The scrape job must be named skepd.
# skep_health_findings counts what `skepctl doctor` prints, so the daemon has those thresholds.
groups:
  - name: skep
    rules:
      - alert: SkepDown
        expr: up{job="skepd"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "skepd is not answering scrapes"
          action: "systemctl status skepd"
      - alert: SkepDiskFull
        expr: sum without (check) (skep_health_findings{check="store_full"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Disk full: rejecting new transactions"
          action: "Free space on the filesystem of the store"
      - alert: SkepStoreWritesFailing
        expr: increase(skep_store_batches_total{result="failed"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Writes to the store are failing"
          action: "journalctl -u skepd"
      - alert: SkepFilesDamaged
        expr: sum without (check) (skep_health_findings{check="damaged_files"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Table files are missing, changed or unexpected"
          action: "skepctl doctor"
      - alert: SkepWarehouseUnrecognized
        expr: skep_warehouse_recognized == 0
        labels: {severity: critical}
        annotations:
          summary: "A warehouse root is not mounted, or is another disk or an older copy"
          action: "skepctl doctor"
      - alert: SkepTablesOutsideRoots
        expr: sum without (check) (skep_health_findings{check="outside_roots"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Transactional tables are written outside warehouse.roots"
          action: "skepctl doctor"
      - alert: SkepTransactionOpenTooLong
        expr: sum without (check) (skep_health_findings{check="long_transaction"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "A transaction has been open for over an hour"
          action: "skepctl show transactions"
      - alert: SkepLeasesExpiring
        expr: increase(skep_txn_aborts_total{reason="timeout"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "Clients are losing their leases"
          action: "Search the log for txn.lease_expired"
      - alert: SkepLockWaitTooLong
        expr: sum without (check) (skep_health_findings{check="long_lock_wait"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "A lock has been waiting for over ten minutes"
          action: "skepctl show locks --waiting"
      - alert: SkepCompactionFailed
        expr: increase(skep_compaction_finished_total{result=~"failed|not_initiated"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A compaction failed"
          action: "skepctl doctor"
      - alert: SkepCompactionQueueStalled
        expr: skep_compaction_oldest_age_seconds{state="initiated"} > 3600
        labels: {severity: warning}
        annotations:
          summary: "A compaction has waited over an hour for a worker"
          action: "skepctl show compactions"
      - alert: SkepCleanerBlocked
        expr: sum without (check) (skep_health_findings{check="blocked_cleaner"}) > 0
        labels: {severity: warning, state: ready_for_cleaning}
        annotations:
          summary: "Replaced files have not been cleaned for over a day"
          action: "skepctl explain cleaner"
      - alert: SkepTooManyDeltas
        expr: skep_partition_deltas > 200
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A partition has over 200 delta directories"
          action: "skepctl explain compaction DB.TABLE"
      - alert: SkepBackupTooOld
        expr: sum without (check) (skep_health_findings{check="old_backup"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The store has no backup from the last two days"
          action: "skepctl backup"
      - alert: SkepArchiveLagging
        expr: sum without (check) (skep_health_findings{check="archive_lag"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The log's archive is behind, so a restore could lose changes"
          action: "skepctl doctor"
      - alert: SkepRestoreUnreviewed
        expr: sum without (check) (skep_health_findings{check="unreviewed_restore"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Compaction and cleaning are off after a restore"
          action: "skepctl doctor"
      - alert: SkepCertificateExpiring
        expr: sum without (check) (skep_health_findings{check="expiring_certificate"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate expires within two weeks, or cannot be read"
          action: "replace tls.cert_file and tls.key_file"
      - alert: SkepReloadFailed
        expr: sum without (check) (skep_health_findings{check="failed_reload"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "A reload was rejected; the previous settings and tokens still apply"
          action: "skepd --check-config"
      - alert: SkepNoActiveDaemon
        expr: max(skep_failover_active) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "All daemons are standbys"
          action: "curl /readyz of each daemon, and check PostgreSQL"
      - alert: SkepNoStandby
        expr: sum without (check) (skep_health_findings{check="no_standby"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No standby is running"
          action: "skepctl status"
      - alert: SkepStandbyBlocked
        expr: skep_failover_blocked == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A standby could not take over"
          action: "curl its /readyz"
      - alert: SkepFrequentTakeovers
        expr: delta(skep_failover_epoch[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "The active daemon keeps changing"
          action: "Search the logs for failover.renewal_failed"
      - alert: SkepDatabaseUnsafe
        expr: sum without (check) (skep_health_findings{check="unsafe_database"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL can lose commits"
          action: "skepctl doctor"
      - alert: SkepLowSpace
        expr: skep_health_findings{check="low_space"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The warehouse or the store has less than 5% of its disk free"
          action: "skepctl doctor"
      - alert: SkepTablesRefused
        expr: skep_health_findings{check=~"foreign_store|suspended_table|store_backlog"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The store does not fit the warehouse, or cannot be written"
          action: "skepctl doctor"
      - alert: SkepReplicaLagging
        expr: skep_health_findings{check="replica_lag"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A replica is further behind than monitor.max_replica_lag"
          action: "skepctl doctor"
      - alert: SkepNeedsAttention
        expr: skep_health_findings{check=~"no_root|unreadable_root|cleaner_off|clock_was_ahead|scrub_behind|leftover_files|held_retention|blocked_erasure|bloated_database|standby_roots|standby_version"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The health check {{ $labels.check }} has found a problem"
          action: "skepctl doctor"
