#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/state/hive/delegation_tokens.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

class TokenMethods : public virtual hive::MetastoreServiceIf {
 public:
  TokenMethods(Caller& caller, Backend& backend) : caller_(caller), backend_(backend) {}

  void get_delegation_token(std::string& result, Text owner, Text renewer) override;
  int64_t renew_delegation_token(Text text) override;
  void cancel_delegation_token(Text text) override;

 private:
  // Runs `command`, and audits it with the owner that `token` has afterwards.
  void RunAudited(Text action,
                  const state::DelegationToken& token,
                  const Backend::Command& command);
  absl::Status CheckMayIssue(const state::DelegationToken& token);

  Caller& caller_;
  Backend& backend_;
};

}  // namespace skep::thrift
