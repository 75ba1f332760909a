#include "server/loop/transport/grpc_deadline.h"

#include <gtest/gtest.h>

namespace skep::loop {
namespace {

using std::chrono::hours;

constexpr MonoTime kFarFromGrpcEpoch{hours(400'000)};

TEST(GrpcDeadline, KeepsTheRemainingTimeAcrossEpochs) {
  const gpr_timespec before = gpr_now(GPR_CLOCK_MONOTONIC);
  const gpr_timespec deadline = ToGrpcDeadline(kFarFromGrpcEpoch + hours(1), kFarFromGrpcEpoch);
  EXPECT_GE(deadline.tv_sec, before.tv_sec + 3600);
  EXPECT_LE(deadline.tv_sec, gpr_now(GPR_CLOCK_MONOTONIC).tv_sec + 3600);

  const MonoTime back = FromGrpcDeadline(deadline, kFarFromGrpcEpoch);
  EXPECT_GT(back, kFarFromGrpcEpoch);
  EXPECT_LE(back, kFarFromGrpcEpoch + hours(1));
}

TEST(GrpcDeadline, DoesNotOverflow) {
  EXPECT_LT(FromGrpcDeadline(ToGrpcDeadline(MonoTime::min(), kFarFromGrpcEpoch), kFarFromGrpcEpoch),
            kFarFromGrpcEpoch);
  EXPECT_GT(
      FromGrpcDeadline(gpr_time_from_hours(99'999'999, GPR_CLOCK_REALTIME), kFarFromGrpcEpoch),
      kFarFromGrpcEpoch);
}

}  // namespace
}  // namespace skep::loop
