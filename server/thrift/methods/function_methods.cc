#include "server/thrift/methods/function_methods.h"

#include <utility>

#include "proto/hive/attachments.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::thrift {
namespace {

std::string FunctionText(Text database, Text name) {
  return Printable(DatabaseName(database) + "." + AsciiLower(name));
}

Attachment RemovalOfFunction(Text name) {
  return {.key = hive::kFunctionPrefix + AsciiLower(name)};
}

}  // namespace

std::vector<hive::Function> FunctionMethods::FunctionsOf(Text database, Text prefix) {
  v1::GetAttachmentsRequest request;
  request.mutable_owner()->set_database(
      WithMissingAs<hive::MetaException>([&] { return DatabaseName(database); }));
  request.set_prefix(hive::kFunctionPrefix + prefix);
  std::vector<hive::Function> functions;
  const auto found = caller_.Call<v1::GetAttachmentsResponse>(request);
  for (const v1::Attachment& one : found.attachments())
    functions.push_back(Check(hive::Decode<hive::Function>(one.value())));
  return functions;
}

std::optional<hive::Function> FunctionMethods::FindFunction(Text database, Text name) {
  std::vector<hive::Function> found = FunctionsOf(database, AsciiLower(name));
  if (found.empty() || found[0].functionName != AsciiLower(name)) return std::nullopt;
  return std::move(found[0]);
}

void FunctionMethods::ChangeFunctions(Text database, const Attachments& changes) {
  v1::UpdateDatabaseRequest request;
  request.set_name(DatabaseName(database));
  wire::ToProto(changes, request.mutable_attachments());
  caller_.UpdateDatabase(request);
}

void FunctionMethods::create_function(const hive::Function& given) {
  if (given.functionName.empty() || given.className.empty())
    Throw<hive::InvalidObjectException>("a function needs a name and a class");
  const NameMutex::Lock lock(caller_.shared().changing, DatabaseName(DatabaseOf(given)));
  if (FindFunction(DatabaseOf(given), given.functionName))
    Check(MakeError(ErrorReason::kAlreadyExists,
                    "function " + FunctionText(DatabaseOf(given), given.functionName) + " exists"));
  hive::Function function = given;
  function.dbName = DatabaseName(DatabaseOf(given));
  function.__set_createTime(caller_.WallSeconds());
  ChangeFunctions(DatabaseOf(given), {hive::AttachmentOf(std::move(function))});
}

void FunctionMethods::alter_function(Text database, Text name, const hive::Function& given) {
  if (DatabaseName(DatabaseOf(given)) != DatabaseName(database))
    Unsupported("move a function to another database", "create it there");
  const NameMutex::Lock lock(caller_.shared().changing, DatabaseName(database));
  hive::Function function;
  WithMissingAs<hive::MetaException>([&] { get_function(function, database, name); });
  if (!AsciiEqualsIgnoreCase(given.functionName, name) &&
      FindFunction(database, given.functionName))
    Throw<hive::MetaException>("ALREADY_EXISTS: function " +
                               FunctionText(database, given.functionName) + " exists");
  const int32_t created = function.createTime;
  function = given;
  function.__set_createTime(created);
  ChangeFunctions(database, {RemovalOfFunction(name), hive::AttachmentOf(std::move(function))});
}

void FunctionMethods::drop_function(Text database, Text name) {
  const NameMutex::Lock lock(caller_.shared().changing, DatabaseName(database));
  hive::Function function;
  get_function(function, database, name);
  ChangeFunctions(database, {RemovalOfFunction(name)});
}

void FunctionMethods::get_function(hive::Function& result, Text database, Text name) {
  std::optional<hive::Function> found = FindFunction(database, name);
  // Spark looks for these words.
  if (!found)
    Throw<hive::NoSuchObjectException>("Function " + FunctionText(database, name) +
                                       " does not exist");
  result = *std::move(found);
}

void FunctionMethods::get_functions(Strings& result, Text database, Text pattern) {
  for (const hive::Function& function : FunctionsOf(database, "")) {
    if (MatchesPattern(function.functionName, pattern)) result.push_back(function.functionName);
  }
}

void FunctionMethods::get_functions_req(hive::GetFunctionsResponse& result,
                                        const hive::GetFunctionsRequest& given) {
  result.__isset.function_names = given.returnNames;
  result.__isset.functions = !given.returnNames;
  if (given.returnNames)
    return get_functions(result.function_names, DatabaseOf(given), given.pattern);
  result.functions = FunctionsOf(DatabaseOf(given), "");
  std::erase_if(result.functions, [&](const hive::Function& one) {
    return !MatchesPattern(one.functionName, given.pattern);
  });
}

void FunctionMethods::get_all_functions(hive::GetAllFunctionsResponse& result) {
  result.__isset.functions = true;
  for (Text database : caller_.ListDatabases("")) {
    if (!caller_.MayRead(database)) continue;
    for (hive::Function& function : FunctionsOf(database, ""))
      result.functions.push_back(std::move(function));
  }
}

}  // namespace skep::thrift
