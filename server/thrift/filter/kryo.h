#pragma once

// Reads the Java objects of a Hive expression, as Kryo 5 (Hive 4) and Kryo 3 (Hive 2.3 and 3.1)
// write them. Only the classes of java_classes.h are known.

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

namespace skep::thrift::filter {

struct JavaClass;

struct JavaObject {
  const JavaClass* java_class = nullptr;
  // A string, number, boolean, LocalDate or LocalDateTime, spelled as a partition value.
  std::string text;
  // The elements of a list, or the fields of another object. None is a null pointer.
  std::vector<const JavaObject*> members;

  // Without its package. Java's null is an object of the class "null".
  std::string_view class_name() const;
  // Java's null if the class has no such field.
  const JavaObject& Field(std::string_view name) const;
};

// The first object is the root, and members point to the others. Objects may be shared, but there
// are no cycles. Errors: kNotSupported.
absl::StatusOr<std::deque<JavaObject>> ReadKryo(std::string_view bytes);

// The kNotSupported of an expression.
absl::Status UnsupportedExpression(std::string_view problem);

}  // namespace skep::thrift::filter
