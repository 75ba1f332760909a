# Prometheus alerting rules. The scrape job must be named skepd.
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
        expr: skep_store_full == 1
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
        expr: skep_damaged_partitions > 0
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
        expr: skep_tables_outside_roots > 0
        labels: {severity: warning}
        annotations:
          summary: "Transactional tables are written outside warehouse.roots"
          action: "skepctl doctor"
      - alert: SkepTransactionOpenTooLong
        expr: skep_txn_oldest_open_age_seconds > 3600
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
        expr: skep_lock_oldest_wait_seconds > 600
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
        expr: skep_compaction_oldest_age_seconds{state="ready_for_cleaning"} > 86400
        labels: {severity: warning}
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
        expr: time() - skep_backup_last_success_timestamp_seconds > 172800
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The store has no backup from the last two days"
          action: "skepctl backup"
      - alert: SkepArchiveLagging
        expr: skep_archive_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The log's archive is behind, so a restore could lose changes"
          action: "skepctl doctor"
      - alert: SkepRestoreUnreviewed
        expr: skep_restore_unreviewed == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Compaction and cleaning are off after a restore"
          action: "skepctl doctor"
      - alert: SkepCertificateExpiring
        expr: skep_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate expires within two weeks, or cannot be read"
          action: "replace tls.cert_file and tls.key_file"
      - alert: SkepReloadFailed
        expr: skep_config_reload_failed == 1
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
        expr: skep_failover_peers == 0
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
        expr: skep_failover_database_unsafe == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL can lose commits"
          action: "skepctl doctor"
