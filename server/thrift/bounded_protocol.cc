#include "server/thrift/bounded_protocol.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "server/thrift/unserved_methods.h"
#include "storage/base/log.h"

namespace skep::thrift {
namespace {

namespace protocol = apache::thrift::protocol;
namespace transport = apache::thrift::transport;

constexpr int32_t kMaxListSize = 100'000;
constexpr uint32_t kMaxDepth = 32;
constexpr uint32_t kBufferBytes = 16 << 10;

[[noreturn]] void Exceed(const char* complaint) {
  throw protocol::TProtocolException(protocol::TProtocolException::SIZE_LIMIT, complaint);
}

// Keeps the bytes of the current message, so that it can be read twice.
class MessageTransport final : public transport::TVirtualTransport<MessageTransport> {
 public:
  MessageTransport(std::shared_ptr<transport::TTransport> socket, size_t max_bytes)
      : socket_(std::move(socket)), output_(socket_, 1, kBufferBytes), max_bytes_(max_bytes) {}

  size_t position() const { return position_; }
  void Rewind(size_t position) { position_ = position; }

  // NOLINTBEGIN(readability-identifier-naming): TVirtualTransport calls these by name.
  // Thrift allocates a string of the announced length unless it can borrow the bytes.
  const uint8_t* borrow(uint8_t* /*unused*/, const uint32_t* size) {
    if (position_ + *size > max_bytes_) Exceed("the request is larger than thrift.max_message");
    while (input_.size() < position_ + *size) {
      std::array<char, kBufferBytes> bytes;  // NOLINT(*-member-init)
      const uint32_t count = socket_->read(reinterpret_cast<uint8_t*>(bytes.data()), bytes.size());
      if (count == 0)
        throw transport::TTransportException(transport::TTransportException::END_OF_FILE);
      input_.append(bytes.data(), count);
    }
    return reinterpret_cast<const uint8_t*>(input_.data()) + position_;
  }
  void consume(uint32_t size) { position_ += size; }
  uint32_t readAll(uint8_t* bytes, uint32_t size) {
    std::copy_n(borrow(nullptr, &size), size, bytes);
    consume(size);
    return size;
  }
  void write(const uint8_t* bytes, uint32_t size) { output_.write(bytes, size); }
  // NOLINTEND(readability-identifier-naming)
  uint32_t readEnd() override {
    input_.substr(position_).swap(input_);  // frees the memory of a large message
    return std::exchange(position_, 0);
  }
  void flush() override { output_.flush(); }
  bool isOpen() const override { return socket_->isOpen(); }
  bool peek() override { return position_ < input_.size() || socket_->peek(); }
  void close() override { socket_->close(); }

 private:
  const std::shared_ptr<transport::TTransport> socket_;
  transport::TBufferedTransport output_;
  const size_t max_bytes_;
  std::string input_;
  size_t position_ = 0;
};

class BoundedProtocol final : public protocol::TBinaryProtocolT<MessageTransport> {
 public:
  BoundedProtocol(std::shared_ptr<transport::TTransport> socket, int32_t max_bytes)
      : TBinaryProtocolT(std::make_shared<MessageTransport>(std::move(socket), max_bytes),
                         /*string_limit=*/0,
                         kMaxListSize,
                         true,
                         true),
        max_bytes_(max_bytes) {
    setRecurisionLimit(kMaxDepth);
  }

  uint32_t readMessageBegin_virt(std::string& name,
                                 protocol::TMessageType& type,
                                 int32_t& sequence) override {
    readMessageBegin(name, type, sequence);
    method_ = name;
    sequence_ = sequence;
    const size_t header_bytes = trans_->position();
    try {
      skip(protocol::T_STRUCT);
    } catch (const protocol::TProtocolException& error) {
      Refuse(error.what());
    }
    // An empty structure takes one byte on the wire but hundreds in memory. No real element takes
    // fewer than 4 bytes, and in a large request they take 12 on average.
    const auto bytes = static_cast<int64_t>(trans_->position());
    elements_left_ = std::min(1000 + bytes / 4, kMaxListSize + bytes / 12);
    trans_->Rewind(header_bytes);
    return header_bytes;
  }
  uint32_t readListBegin_virt(protocol::TType& type, uint32_t& size) override {
    return Counted(readListBegin(type, size), size);
  }
  uint32_t readMapBegin_virt(protocol::TType& key,
                             protocol::TType& value,
                             uint32_t& size) override {
    return Counted(readMapBegin(key, value, size), size);
  }

 private:
  uint32_t Counted(uint32_t header_bytes, const uint32_t& elements) {
    elements_left_ -= elements;
    if (elements_left_ < 0) Refuse("the request has too many empty list and map elements");
    return header_bytes;
  }

  [[noreturn]] void Refuse(const char* why) {
    const std::string message = fmt::format(
        "{}; a request may have {} bytes, {} levels, and {} elements in each list or map",
        why,
        max_bytes_,
        kMaxDepth,
        kMaxListSize);
    Log(LogLevel::kWarn, "thrift.request_refused", {{"error", message}});
    RefuseMethod(method_,
                 sequence_,
                 message,
                 *this,
                 apache::thrift::TApplicationException::INVALID_PROTOCOL);
    Exceed(why);
  }

  const int32_t max_bytes_;
  std::string method_;
  int32_t sequence_ = 0;
  int64_t elements_left_ = 0;
};

class Factory final : public protocol::TProtocolFactory {
 public:
  explicit Factory(int32_t max_bytes) : max_bytes_(max_bytes) {}

  std::shared_ptr<protocol::TProtocol> getProtocol(
      std::shared_ptr<transport::TTransport> socket) override {
    return std::make_shared<BoundedProtocol>(std::move(socket), max_bytes_);
  }

 private:
  const int32_t max_bytes_;
};

}  // namespace

std::shared_ptr<protocol::TProtocolFactory> BoundedProtocolFactory(int32_t max_message_bytes) {
  return std::make_shared<Factory>(max_message_bytes);
}

}  // namespace skep::thrift
