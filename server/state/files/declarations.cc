#include "server/state/files/declarations.h"

#include "storage/base/text.h"

namespace skep::state {
namespace {

std::string NameOfWrite(TableId table, WriteId id) {
  return table.ToString() + "." + id.ToString();
}

}  // namespace

void Declarations::Promise(TableId table, WriteId id, Unit& unit) {
  attachments_->Set(kDeclaringWriteKey, NameOfWrite(table, id), Present(), unit);
}

bool Declarations::HasPromised(TableId table, WriteId id) const {
  return attachments_->Get(kDeclaringWriteKey, NameOfWrite(table, id)).has_value();
}

void Declarations::Commit(TableId table, WriteId id, Unit& unit) {
  attachments_->Set(kDeclaringWriteKey, NameOfWrite(table, id), std::nullopt, unit);
}

void Declarations::Abort(TableId table,
                         WriteId id,
                         const std::set<std::string>& declared,
                         Unit& unit) {
  Commit(table, id, unit);
  const std::string write = NameOfWrite(table, id);
  attachments_->Set(kDeclaredPartitionKey, write, Present(), unit);
  const std::string start = write + "/";
  for (const std::string& partition : declared)
    attachments_->Set(kDeclaredPartitionKey, start + partition, Present(), unit);
}

bool Declarations::WasAborted(TableId table, WriteId id) const {
  return attachments_->Get(kDeclaredPartitionKey, NameOfWrite(table, id)).has_value();
}

bool Declarations::HadDeclared(TableId table, WriteId id, const std::string& partition) const {
  return attachments_->Get(kDeclaredPartitionKey, NameOfWrite(table, id) + "/" + partition)
      .has_value();
}

void Declarations::Forget(TableId table, const IdSet& ids, Unit& unit) {
  const std::string start = table.ToString() + ".";
  // A restore aborts open writes without a look at their promises.
  for (const StoredKey<Present> key : {kDeclaringWriteKey, kDeclaredPartitionKey}) {
    for (const auto& [rest, present] : attachments_->GetAll(key, start)) {
      if (ids.Contains(ParseInt64(rest.substr(0, rest.find('/'))).value_or(0)))
        attachments_->Set(key, start + rest, std::nullopt, unit);
    }
  }
}

}  // namespace skep::state
