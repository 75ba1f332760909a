#pragma once

#include "proto/metastore/connection_options.h"

namespace skep::daemon {

// The flags of `skepd worker --metastore`.
struct MetastoreOptions {
  hive::ConnectionOptions connection;
  bool initiator = false;
  bool cleaner = false;
};

// Defines them on a CLI11 command, and returns the option --metastore.
template <class Command>
auto* AddMetastoreFlags(Command& worker, MetastoreOptions& options) {
  auto* metastore = hive::AddConnectionFlags(
      worker, options.connection, "Compact for this Hive 4 metastore instead of a skepd");
  worker
      .add_flag(
          "--initiator", options.initiator, "Request compactions, in place of Hive's initiator")
      ->needs(metastore);
  worker
      .add_flag("--cleaner", options.cleaner, "Remove replaced files, in place of Hive's cleaner")
      ->needs(metastore);
  return metastore;
}

}  // namespace skep::daemon
