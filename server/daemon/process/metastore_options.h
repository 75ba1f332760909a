#pragma once

#include "client/hive/connection_options.h"
#include "server/metastore/database_options.h"

namespace skep::daemon {

// The flags of `skepd worker --metastore`.
struct MetastoreOptions {
  hive::ConnectionOptions connection;
  metastore::DatabaseOptions database;  // only for Hive 3.1
  bool initiator = false;
  bool cleaner = false;
};

// Defines them on a CLI11 command, and returns the option --metastore.
template <class Command>
auto* AddMetastoreFlags(Command& worker, MetastoreOptions& options) {
  auto* metastore = hive::AddConnectionFlags(
      worker, options.connection, "Compact for this Hive metastore instead of a skepd");
  worker
      .add_flag(
          "--initiator", options.initiator, "Request compactions, in place of Hive's initiator")
      ->needs(metastore);
  worker
      .add_flag("--cleaner", options.cleaner, "Remove replaced files, in place of Hive's cleaner")
      ->needs(metastore);
  auto* database = worker.add_option(
      "--metastore-db",
      options.database.url,
      "For Hive 3.1: its database, as postgresql://USER@HOST:PORT/NAME or mysql://...");
  database->type_name("URL")->needs(metastore)->excludes("--initiator", "--cleaner");
  worker
      .add_option("--metastore-db-password-file",
                  options.database.password_file,
                  "Read the database user's password from this file")
      ->type_name("FILE")
      ->needs(database);
  worker
      .add_option("--metastore-db-ca",
                  options.database.ca_file,
                  "Require TLS from the database, trusting this PEM file")
      ->type_name("FILE")
      ->needs(database);
  return metastore;
}

}  // namespace skep::daemon
