#include "server/thrift/bounded_protocol.h"

#include <string>
#include <utility>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

namespace skep::thrift {
namespace {

namespace protocol = apache::thrift::protocol;
namespace transport = apache::thrift::transport;

// An empty structure takes one byte on the wire but hundreds in memory. So a request may announce
// only this many list and map elements more than the bytes read so far account for.
constexpr int64_t kMaxElements = 100'000;
constexpr int64_t kBytesPerElement = 12;
// Also of containers that Thrift skips. It multiplies this by an element's size in an int.
constexpr int32_t kMaxContainerSize = 10'000'000;
constexpr uint32_t kMaxDepth = 32;
constexpr uint32_t kBufferBytes = 16 << 10;

[[noreturn]] void Exceed(const char* complaint) {
  throw protocol::TProtocolException(protocol::TProtocolException::SIZE_LIMIT, complaint);
}

class CountingTransport final : public transport::TVirtualTransport<CountingTransport> {
 public:
  explicit CountingTransport(std::shared_ptr<transport::TTransport> socket)
      : buffer_(std::move(socket), kBufferBytes) {}

  void Allow(int64_t bytes) { left_ = bytes; }
  int64_t left() const { return left_; }

  // NOLINTBEGIN(readability-identifier-naming): TVirtualTransport calls these by name.
  uint32_t readAll(uint8_t* bytes, uint32_t size) {
    left_ -= size;
    if (left_ < 0) Exceed("the request is larger than thrift.max_message");
    return buffer_.readAll(bytes, size);
  }
  void write(const uint8_t* bytes, uint32_t size) { buffer_.write(bytes, size); }
  // NOLINTEND(readability-identifier-naming)
  void flush() override { buffer_.flush(); }
  bool isOpen() const override { return buffer_.isOpen(); }
  bool peek() override { return buffer_.peek(); }
  void close() override { buffer_.getUnderlyingTransport()->close(); }

 private:
  transport::TBufferedTransport buffer_;
  int64_t left_ = 0;
};

class BoundedProtocol final : public protocol::TBinaryProtocolT<CountingTransport> {
 public:
  BoundedProtocol(std::shared_ptr<transport::TTransport> socket, int32_t max_bytes)
      : TBinaryProtocolT(std::make_shared<CountingTransport>(std::move(socket)),
                         max_bytes,
                         kMaxContainerSize,
                         true,
                         true),
        max_bytes_(max_bytes) {
    setRecurisionLimit(kMaxDepth);
  }

  uint32_t readMessageBegin_virt(std::string& name,
                                 protocol::TMessageType& type,
                                 int32_t& sequence) override {
    trans_->Allow(max_bytes_);
    elements_ = 0;
    return readMessageBegin(name, type, sequence);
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
    elements_ += elements;
    if (elements > kMaxElements ||
        elements_ > kMaxElements + (max_bytes_ - trans_->left()) / kBytesPerElement)
      Exceed("the request has too many list and map elements");
    return header_bytes;
  }

  const int32_t max_bytes_;
  int64_t elements_ = 0;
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
