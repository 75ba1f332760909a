#include "server/thrift/filter/java_classes.h"

#include <array>

namespace skep::thrift::filter {
namespace {

// Kryo's own registrations, by id. Those that follow differ between releases of Hive.
constexpr std::array<const JavaClass*, 9> kRegisteredClasses = {&kJavaInteger,
                                                                &kJavaString,
                                                                &kJavaFloat,
                                                                &kJavaBoolean,
                                                                &kJavaByte,
                                                                nullptr,
                                                                &kJavaShort,
                                                                &kJavaLong,
                                                                &kJavaDouble};

constexpr JavaField kCallFields[] = {
    {"children"}, {"genericUDF"}, {"isSortedExpr", &kJavaBoolean}, {"typeInfo"}};
constexpr JavaField kColumnFields[] = {{"column", &kJavaString},
                                       {"isPartitionColOrVirtualCol", &kJavaBoolean},
                                       {"isSkewedCol", &kJavaBoolean},
                                       {"tabAlias", &kJavaString},
                                       {"typeInfo"}};
constexpr JavaField kConstantFields[] = {{"typeInfo"}, {"value"}};
constexpr JavaField kPrimitiveTypeFields[] = {{"typeName", &kJavaString}};
constexpr JavaField kCharTypeFields[] = {{"length", &kJavaInteger}, {"typeName", &kJavaString}};
constexpr JavaField kDecimalTypeFields[] = {
    {"precision", &kJavaInteger}, {"scale", &kJavaInteger}, {"typeName", &kJavaString}};
constexpr JavaField kStructTypeFields[] = {{"allStructFieldNames", nullptr, &kJavaString},
                                           {"allStructFieldTypeInfos"}};
constexpr JavaField kCompareFields[] = {{"compareOI"},
                                        {"compareType", &kJavaEnum},
                                        {"opDisplayName", &kJavaString},
                                        {"opName", &kJavaString},
                                        {"result"}};
constexpr JavaField kLogicFields[] = {{"result"}};
constexpr JavaField kInFields[] = {{"bw"}, {"isInSetConstant", &kJavaBoolean}};
constexpr JavaField kBetweenFields[] = {{"argumentOIs"}, {"egt"}, {"elt"}, {"result"}};
constexpr JavaField kWritableFields[] = {{"value", &kJavaBoolean}};
constexpr JavaField kCharFields[] = {{"value", &kJavaString}};
constexpr JavaField kDateFields[] = {{"value", &kJavaDate}};
constexpr JavaField kTimestampFields[] = {{"value", &kJavaDateTime}};
constexpr JavaField kDecimalFields[] = {{"fast0", &kJavaLong},
                                        {"fast1", &kJavaLong},
                                        {"fast2", &kJavaLong},
                                        {"fastIntegerDigitCount", &kJavaInteger},
                                        {"fastScale", &kJavaInteger},
                                        {"fastSerializationScale", &kJavaInteger},
                                        {"fastSignum", &kJavaInteger}};

constexpr JavaClass WithFields(std::string_view package,
                               std::string_view name,
                               std::span<const JavaField> fields) {
  return {package, name, JavaLayout::kFields, fields};
}

constexpr std::string_view kPlanPackage = "org.apache.hadoop.hive.ql.plan.";
constexpr std::string_view kTypePackage = "org.apache.hadoop.hive.serde2.typeinfo.";
constexpr std::string_view kUdfPackage = "org.apache.hadoop.hive.ql.udf.generic.";
constexpr std::string_view kValuePackage = "org.apache.hadoop.hive.common.type.";

constexpr JavaClass kNamedClasses[] = {
    WithFields(kPlanPackage, "ExprNodeGenericFuncDesc", kCallFields),
    WithFields(kPlanPackage, "ExprNodeColumnDesc", kColumnFields),
    WithFields(kPlanPackage, "ExprNodeConstantDesc", kConstantFields),
    WithFields(kTypePackage, "PrimitiveTypeInfo", kPrimitiveTypeFields),
    WithFields(kTypePackage, "CharTypeInfo", kCharTypeFields),
    WithFields(kTypePackage, "VarcharTypeInfo", kCharTypeFields),
    WithFields(kTypePackage, "DecimalTypeInfo", kDecimalTypeFields),
    WithFields(kTypePackage, "StructTypeInfo", kStructTypeFields),
    WithFields(kUdfPackage, "GenericUDFOPEqual", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPNotEqual", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPLessThan", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPEqualOrLessThan", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPGreaterThan", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPEqualOrGreaterThan", kCompareFields),
    WithFields(kUdfPackage, "GenericUDFOPAnd", kLogicFields),
    WithFields(kUdfPackage, "GenericUDFOPOr", kLogicFields),
    WithFields(kUdfPackage, "GenericUDFOPNot", kLogicFields),
    WithFields(kUdfPackage, "GenericUDFOPNull", kLogicFields),
    WithFields(kUdfPackage, "GenericUDFOPNotNull", kLogicFields),
    WithFields(kUdfPackage, "GenericUDFIn", kInFields),
    WithFields(kUdfPackage, "GenericUDFBetween", kBetweenFields),
    WithFields(kUdfPackage, "GenericUDFStruct", {}),
    WithFields(kValuePackage, "HiveChar", kCharFields),
    WithFields(kValuePackage, "HiveVarchar", kCharFields),
    WithFields(kValuePackage, "Date", kDateFields),
    WithFields(kValuePackage, "Timestamp", kTimestampFields),
    WithFields(kValuePackage, "HiveDecimal", kDecimalFields),
    WithFields("org.apache.hadoop.io.", "BooleanWritable", kWritableFields),
    {"java.util.", "ArrayList", JavaLayout::kList, {}},
    {"java.util.", "LinkedList", JavaLayout::kList, {}},
};

}  // namespace

const JavaClass* FindRegisteredClass(uint64_t id) {
  return id < kRegisteredClasses.size() ? kRegisteredClasses[id] : nullptr;
}

const JavaClass* FindNamedClass(std::string_view name_with_package) {
  for (const JavaClass& known : kNamedClasses) {
    if (name_with_package.starts_with(known.package) &&
        name_with_package.substr(known.package.size()) == known.name)
      return &known;
  }
  return nullptr;
}

}  // namespace skep::thrift::filter
