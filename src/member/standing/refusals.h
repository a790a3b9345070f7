#pragma once

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/core/node.h"

namespace muster::standing {

// Whether the two sides do not have the same key.
bool IsAboutKey(const Error& error);

// The joins that a peer has answered with a refusal. They end when another member changes.
class Refusals {
 public:
  void OnEvent(const core::Event& event, const HostId& self);

  // As in Facts.
  const Error& of_key() const { return of_key_; }
  const Error& of_command() const { return of_command_; }

 private:
  Error of_key_;
  Address refuser_;  // of the key; any other result from there ends that refusal
  Error of_command_;
};

}  // namespace muster::standing
