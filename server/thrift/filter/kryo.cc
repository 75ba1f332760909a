#include "server/thrift/filter/kryo.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "server/thrift/filter/java_classes.h"
#include "server/thrift/filter/kryo_input.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep::thrift::filter {

namespace {

// DROP PARTITION nests one OR, an object and a list, for each partition that it names.
constexpr int kMaxKryoDepth = 2000;
constexpr size_t kMaxKryoObjects = 500'000;
constexpr std::string_view kKryo3RootClass =
    "org.apache.hadoop.hive.ql.plan.ExprNodeGenericFuncDesc";

const JavaObject& JavaNull() {
  static const JavaObject null = {&kJavaNull, "", {}};
  return null;
}

class KryoReader {
 public:
  // Hive 4 names the root's class first, so its second byte is the number of the first name, 0.
  // Older releases leave that class out, and start with the root's marker and that of a name.
  explicit KryoReader(std::string_view bytes) : in_(bytes), kryo3_(bytes.starts_with("\x01\x01")) {}

  absl::StatusOr<std::deque<JavaObject>> Read() && {
    Object(kryo3_ ? FindNamedClass(kKryo3RootClass) : Class(), nullptr, 0);
    if (objects_.empty() || !in_.at_end()) in_.Fail("it is not one serialized object");
    if (!in_.ok()) return UnsupportedExpression(in_.problem());
    return std::move(objects_);
  }

 private:
  // A null pointer for Java's null, and after a failure.
  const JavaClass* Class() {
    const uint64_t tag = in_.Unsigned();
    if (tag == 0) return nullptr;
    if (tag == 1) return NamedClass();
    if (const JavaClass* known = FindRegisteredClass(tag - 2)) return known;
    in_.Fail(fmt::format("it uses the registered class {}", tag - 2));
    return nullptr;
  }

  const JavaClass* NamedClass() {
    const uint64_t id = in_.Unsigned();
    if (id < names_.size()) return names_[id];
    if (id > names_.size()) in_.Fail("a class has no name");
    const std::string name = in_.String();
    if (const JavaClass* known = FindNamedClass(name)) return names_.emplace_back(known);
    in_.Fail(fmt::format("it uses {}", Quoted(name, 200)));
    return nullptr;
  }

  const JavaObject* Object(const JavaClass* java_class, const JavaClass* element_class, int depth) {
    if (depth > kMaxKryoDepth) in_.Fail("it is nested too deeply");
    if (++values_ > kMaxKryoObjects) in_.Fail("it is too large");
    if (java_class == nullptr || !in_.ok()) return &JavaNull();
    const JavaLayout layout = java_class->layout;
    const size_t id = shared_.size();
    bool shareable = layout > JavaLayout::kDouble;
    if (shareable) {
      const uint64_t marker = in_.Unsigned();
      if (marker == 0) return &JavaNull();
      if (marker > 1) return Shared(marker - 2, *java_class);
      shareable = kryo3_ || layout != JavaLayout::kEnum;
    }
    if (shareable) shared_.push_back(nullptr);
    JavaObject& object = objects_.emplace_back();
    object.java_class = java_class;
    if (layout == JavaLayout::kList) {
      Elements(object, element_class, depth + 1);
    } else if (layout == JavaLayout::kFields) {
      for (const JavaField& field : java_class->fields) {
        const JavaClass* of = field.final_class != nullptr ? field.final_class : Class();
        object.members.push_back(Object(of, field.final_element_class, depth + 1));
      }
    } else {
      object.text = Scalar(layout);
    }
    if (shareable) shared_[id] = &object;
    return &object;
  }

  const JavaObject* Shared(uint64_t id, const JavaClass& java_class) {
    if (id < shared_.size() && shared_[id] != nullptr && shared_[id]->java_class == &java_class)
      return shared_[id];
    in_.Fail("a reference is malformed");
    return &JavaNull();
  }

  void Elements(JavaObject& list, const JavaClass* element_class, int depth) {
    uint64_t size = 0;
    if (kryo3_) {
      size = in_.Unsigned();
    } else {
      // The flag says that there are nulls if the elements' class is known, and otherwise that
      // they all have one class.
      const auto [flag, size_plus_one] = in_.Flagged();
      size = size_plus_one - 1;
      if (size_plus_one == 0) in_.Fail("a list is null");
      if (flag && element_class == nullptr) {
        element_class = Class();
        if (element_class == nullptr || in_.Boolean()) in_.Fail("a list contains null");
      }
    }
    for (; size > 0 && in_.ok(); --size) {
      const JavaClass* of = element_class != nullptr ? element_class : Class();
      list.members.push_back(Object(of, nullptr, depth));
    }
  }

  uint64_t Fixed(int bytes) { return kryo3_ ? in_.BigEndian(bytes) : in_.LittleEndian(bytes); }

  std::string Scalar(JavaLayout layout) {
    switch (layout) {
      case JavaLayout::kBoolean:
        return in_.Boolean() ? "true" : "false";
      case JavaLayout::kByte:
        return std::to_string(static_cast<int8_t>(in_.Byte()));
      case JavaLayout::kShort:
        return std::to_string(static_cast<int16_t>(Fixed(2)));
      case JavaLayout::kVarint:
      case JavaLayout::kEnum:
        return std::to_string(in_.Signed());
      case JavaLayout::kFloat:
        return fmt::format("{}", std::bit_cast<float>(static_cast<uint32_t>(Fixed(4))));
      case JavaLayout::kDouble:
        return fmt::format("{}", std::bit_cast<double>(Fixed(8)));
      case JavaLayout::kLocalDate:
        return Date();
      case JavaLayout::kLocalDateTime:
        return kryo3_ ? DateTimeByFields() : DateTime();
      default:
        return in_.String();
    }
  }

  std::string Date() {
    if (kryo3_) {
      const uint64_t day = Fixed(2);
      const uint64_t month = Fixed(2);
      return fmt::format("{:04}-{:02}-{:02}", in_.Signed(), month, day);
    }
    const uint64_t year = in_.Unsigned();
    const uint8_t month = in_.Byte();
    return fmt::format("{:04}-{:02}-{:02}", year, month, in_.Byte());
  }

  // If all that follows the hour, minute or second is zero, it is inverted and ends the time.
  std::string DateTime() {
    const std::string date = Date();
    std::array<uint8_t, 3> time = {};
    bool ended = false;
    for (size_t i = 0; i < time.size() && !ended; ++i) {
      const uint8_t byte = in_.Byte();
      ended = byte >= 0x80;
      time[i] = ended ? static_cast<uint8_t>(~byte) : byte;
    }
    return DateTimeText(date, time, ended ? 0 : in_.Unsigned());
  }

  // Kryo 3 knows no java.time, so it writes the fields of a LocalDate and of a LocalTime.
  std::string DateTimeByFields() {
    const std::string date = Object(&kJavaDate, nullptr, 0)->text;
    const uint64_t marker = in_.Unsigned();
    if (marker != 1) return date + Shared(marker - 2, kJavaTime)->text;
    std::array<uint8_t, 3> time = {in_.Byte(), in_.Byte()};
    const auto nanos = static_cast<uint64_t>(in_.Signed());
    time[2] = in_.Byte();
    shared_.push_back(
        &objects_.emplace_back(JavaObject{&kJavaTime, DateTimeText("", time, nanos), {}}));
    return date + shared_.back()->text;
  }

  static std::string DateTimeText(std::string_view date,
                                  const std::array<uint8_t, 3>& time,
                                  uint64_t nanos) {
    return fmt::format("{} {:02}:{:02}:{:02}.{:09}", date, time[0], time[1], time[2], nanos);
  }

  KryoInput in_;
  bool kryo3_;
  size_t values_ = 0;
  std::deque<JavaObject> objects_;
  std::vector<const JavaClass*> names_;
  std::vector<const JavaObject*> shared_;  // by reference id; null while the object is being read
};

}  // namespace

std::string_view JavaObject::class_name() const { return java_class->name; }

const JavaObject& JavaObject::Field(std::string_view name) const {
  const auto field = std::ranges::find(java_class->fields, name, &JavaField::name);
  if (field == java_class->fields.end()) return JavaNull();
  return *members[static_cast<size_t>(field - java_class->fields.begin())];
}

absl::StatusOr<std::deque<JavaObject>> ReadKryo(std::string_view bytes) {
  return KryoReader(bytes).Read();
}

absl::Status UnsupportedExpression(std::string_view problem) {
  return MakeError(ErrorReason::kNotSupported,
                   fmt::format("cannot evaluate the partition expression: {}", problem),
                   {{"what", "partition expression"}});
}

}  // namespace skep::thrift::filter
