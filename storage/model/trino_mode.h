#pragma once

namespace skep {

// What Skep does differently while Trino may read its transactional tables, which the setting
// thrift.serve_trino decides. docs/internals/endpoint.md has the same list.
struct TrinoMode {
  bool enabled = false;

  // Trino reads the output of a compaction before its commit. So an output appears in one step,
  // keeps the row ids, and has no write that an open reader must not see.
  bool outputs_are_read_early() const { return enabled; }
  // It reads the aborted and open writes of a stream's transaction batch too.
  bool avoids_transaction_batches() const { return enabled; }
  bool compacts_misread_partitions() const { return enabled; }
  // Some changes of a column's type, and some timestamps in ORC.
  bool refuses_misread_values() const { return enabled; }
  bool writes_int64_timestamps() const { return enabled; }  // in Parquet
  // Without all of this, Trino would return wrong rows.
  bool admits_trino() const { return enabled; }

  friend bool operator==(const TrinoMode&, const TrinoMode&) = default;
};

}  // namespace skep
