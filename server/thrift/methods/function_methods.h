#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

// A function is an attachment of its database.
class FunctionMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit FunctionMethods(Caller& caller) : caller_(caller) {}

  void create_function(const hive::Function& given) override;
  void alter_function(Text database, Text name, const hive::Function& given) override;
  void drop_function(Text database, Text name) override;
  void get_function(hive::Function& result, Text database, Text name) override;
  void get_functions(Strings& result, Text database, Text pattern) override;
  void get_functions_req(hive::GetFunctionsResponse& result,
                         const hive::GetFunctionsRequest& given) override;
  void get_all_functions(hive::GetAllFunctionsResponse& result) override;

 private:
  std::vector<hive::Function> FunctionsOf(Text database, Text prefix);
  std::optional<hive::Function> FindFunction(Text database, Text name);
  void ChangeFunctions(Text database, const Attachments& changes);

  Caller& caller_;
};

}  // namespace skep::thrift
