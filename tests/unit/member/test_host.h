#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "src/member/common/folder_writer.h"
#include "src/runtime/driver.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {

// The member "nNUMBER" on loopback. Each start of it needs another `boot`.
inline runtime::Driver::Config LoopbackMember(uint64_t number, uint64_t boot) {
  runtime::Driver::Config config;
  config.bind = Address::V4(0x7f000001, 0);
  config.options = core::Options::For(core::Profile::kLocal);
  config.identity.id = {number, 1};
  config.identity.attributes.name = "n" + std::to_string(number);
  config.identity.attributes.address = config.bind;
  config.identity.attributes.boot = boot;
  config.identity.attributes.agent = "test";
  config.seed = number + 100 * boot;
  config.log_events = false;
  return config;
}

// Flushes the folder, and waits for that. False: the disk hangs.
inline bool Flush(runtime::Loop& loop, FolderWriter& folder,
                  uint64_t patience_ms = runtime::Loop::kLimitMs) {
  // The callback outlives a wait that has failed.
  const auto is_clean = std::make_shared<std::optional<bool>>();
  folder.Flush([is_clean](bool clean) { *is_clean = clean; }, patience_ms);
  EXPECT_FALSE(is_clean->has_value()) << "never within the call";
  EXPECT_TRUE(loop.RunUntil([&] { return is_clean->has_value(); }));
  return is_clean->value_or(false);
}

}  // namespace muster::member
