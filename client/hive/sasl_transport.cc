#include "client/hive/sasl_transport.h"

#include <algorithm>

#include <arpa/inet.h>

namespace skep::hive {

using apache::thrift::transport::TTransportException;

void SaslTransport::Send(SaslStatus status, std::string_view payload) {
  const auto byte = static_cast<uint8_t>(status);
  inner_->write(&byte, 1);
  WriteFrame(payload);
}

std::string SaslTransport::Receive(SaslStatus expected) {
  constexpr uint32_t kMaxLoginFrame = 1 << 20;
  const bool is_server = max_frame_ > 0;
  uint8_t byte = 0;
  inner_->readAll(&byte, 1);
  const auto status = static_cast<SaslStatus>(byte);
  // A client's last message says OK or COMPLETE.
  if (status == expected ||
      (is_server && expected == SaslStatus::kComplete && status == SaslStatus::kOk))
    return ReadFrame(kMaxLoginFrame);
  if (status == SaslStatus::kBad || status == SaslStatus::kError) {
    throw TTransportException(
        (is_server ? "the client gave up: " : "the metastore rejected the Kerberos login: ") +
        ReadFrame(kMaxLoginFrame));
  }
  throw TTransportException(expected == SaslStatus::kStart
                                ? "this server needs a Kerberos login"
                                : "unexpected reply during the Kerberos login");
}

uint32_t SaslTransport::read(uint8_t* out, uint32_t size) {
  if (consumed_ == input_.size()) {
    input_ = Unprotect(ReadFrame(max_frame_));
    consumed_ = 0;
  }
  const size_t count = input_.copy(reinterpret_cast<char*>(out), size, consumed_);
  consumed_ += count;
  return count;
}

void SaslTransport::WriteFrame(std::string_view payload) {
  const uint32_t size = htonl(payload.size());
  inner_->write(reinterpret_cast<const uint8_t*>(&size), sizeof(size));
  if (!payload.empty())
    inner_->write(reinterpret_cast<const uint8_t*>(payload.data()), payload.size());
  inner_->flush();
}

std::string SaslTransport::ReadFrame(uint32_t limit) {
  uint32_t size = 0;
  inner_->readAll(reinterpret_cast<uint8_t*>(&size), sizeof(size));
  size = ntohl(size);
  if (limit == 0) checkReadBytesAvailable(size);
  if (limit > 0 && size > limit) throw TTransportException("the request is too large");
  // It grows with the bytes that arrive, whatever size was announced.
  constexpr size_t kStep = 64 << 10;
  std::string payload;
  for (size_t done = 0; done < size; done = payload.size()) {
    payload.resize(std::min<size_t>(size, done + kStep));
    inner_->readAll(reinterpret_cast<uint8_t*>(payload.data()) + done, payload.size() - done);
  }
  return payload;
}

}  // namespace skep::hive
