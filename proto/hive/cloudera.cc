#include "proto/hive/cloudera.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>

#include <thrift/protocol/TProtocolDecorator.h>

namespace skep::hive {
namespace {

using apache::thrift::protocol::TProtocol;
using apache::thrift::protocol::TType;

struct CompactionFilterField {
  int16_t apache_id;
  int16_t cdp_id;
  TType type;
};

constexpr CompactionFilterField kCompactionFilterFields[] = {
    {1, 3, TType::T_I64},     // id
    {2, 1, TType::T_STRING},  // poolName
    {3, 4, TType::T_STRING},  // dbName
    {4, 5, TType::T_STRING},  // tbName
    {5, 6, TType::T_STRING},  // partName
    {6, 7, TType::T_I32},     // type
    {7, 8, TType::T_STRING},  // state
    {8, 9, TType::T_I64},     // limit
    {9, 2, TType::T_STRING},  // order
};

class CdpFilterProtocol final : public apache::thrift::protocol::TProtocolDecorator {
 public:
  explicit CdpFilterProtocol(TProtocol& inner)
      : TProtocolDecorator(std::shared_ptr<TProtocol>(&inner, [](TProtocol*) {})) {
    setRecurisionLimit(inner.getRecursionLimit());
  }

  uint32_t writeStructBegin_virt(const char* name) override {
    ++depth_;
    return TProtocolDecorator::writeStructBegin_virt(name);
  }
  uint32_t writeStructEnd_virt() override {
    --depth_;
    return TProtocolDecorator::writeStructEnd_virt();
  }
  uint32_t writeFieldBegin_virt(const char* name, TType type, int16_t id) override {
    const auto* const field =
        std::ranges::find(kCompactionFilterFields, id, &CompactionFilterField::apache_id);
    if (depth_ == kFilterDepth && field != std::end(kCompactionFilterFields)) id = field->cdp_id;
    return TProtocolDecorator::writeFieldBegin_virt(name, type, id);
  }

  uint32_t readStructBegin_virt(std::string& name) override {
    ++depth_;
    return TProtocolDecorator::readStructBegin_virt(name);
  }
  uint32_t readStructEnd_virt() override {
    --depth_;
    return TProtocolDecorator::readStructEnd_virt();
  }
  uint32_t readFieldBegin_virt(std::string& name, TType& type, int16_t& id) override {
    const uint32_t bytes = TProtocolDecorator::readFieldBegin_virt(name, type, id);
    const auto* const field =
        std::ranges::find(kCompactionFilterFields, id, &CompactionFilterField::cdp_id);
    if (depth_ != kFilterDepth || field == std::end(kCompactionFilterFields)) return bytes;
    is_apache_ |= field->type != type;
    if (!is_apache_) id = field->apache_id;
    return bytes;
  }

 private:
  static constexpr int kFilterDepth = 2;  // the arguments are a structure too

  int depth_ = 0;
  bool is_apache_ = false;
};

}  // namespace

bool IsCdp(std::string_view version) {
  return version.starts_with("3.1.2000") || version.starts_with("3.1.3000");
}

void AddClouderaFields(Table& table) {
  if (table.__isset.id) table.__set_clouderaId(table.id);
  if (table.__isset.accessType) table.__set_clouderaAccessType(table.accessType);
}

void AdoptClouderaId(Table& table) {
  if (table.__isset.clouderaId) table.__set_id(table.clouderaId);
  table.__isset.clouderaId = false;
}

std::shared_ptr<TProtocol> WithCdpCompactionFilter(TProtocol& inner) {
  return std::make_shared<CdpFilterProtocol>(inner);
}

}  // namespace skep::hive
