#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <thrift/transport/TVirtualTransport.h>

namespace skep::hive {

// The first byte of a message of the login.
enum class SaslStatus : uint8_t { kStart = 1, kOk = 2, kBad = 3, kError = 4, kComplete = 5 };

// Thrift's framing for SASL, to which a subclass adds a mechanism. It never reads ahead during the
// login. Throws TTransportException.
class SaslTransport : public apache::thrift::transport::TVirtualTransport<SaslTransport> {
 public:
  // `max_frame` is 0 on a client, which has Thrift's limit.
  explicit SaslTransport(std::shared_ptr<TTransport> inner, uint32_t max_frame = 0)
      : inner_(std::move(inner)), max_frame_(max_frame) {}

  void Send(SaslStatus status, std::string_view payload);
  std::string Receive(SaslStatus expected);

  bool isOpen() const override { return inner_->isOpen(); }
  bool peek() override { return consumed_ < input_.size() || inner_->peek(); }
  void close() override { inner_->close(); }
  void flush() override { WriteFrame(Protect(std::exchange(output_, {}))); }
  // NOLINTBEGIN(readability-identifier-naming): Thrift's names
  uint32_t read(uint8_t* out, uint32_t size);
  void write(const uint8_t* bytes, uint32_t size) {
    output_.append(reinterpret_cast<const char*>(bytes), size);
  }
  // NOLINTEND(readability-identifier-naming)

 private:
  virtual std::string Protect(std::string message) { return message; }
  virtual std::string Unprotect(std::string frame) { return frame; }

  void WriteFrame(std::string_view payload);
  std::string ReadFrame(uint32_t limit);

  const std::shared_ptr<TTransport> inner_;
  const uint32_t max_frame_;
  std::string output_;
  std::string input_;
  size_t consumed_ = 0;  // of input_
};

}  // namespace skep::hive
