#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "src/wire/message.h"

// What this version makes of fixed inputs. Records hold the results, so never change an input: add
// a sample with a new name.

namespace muster::compat {

struct Message {
  std::string bytes;
  // Reads such a message, and writes what it has understood. Empty: the message was rejected.
  std::function<std::string(std::string_view)> rewrite;
};

// Both by name. Names and results have no blanks.
using Messages = std::map<std::string, Message>;
using Results = std::map<std::string, std::string>;
Messages AllMessages();
Results AllResults();

inline constexpr std::string_view kCluster = "recorded";
inline constexpr std::string_view kKeyText = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

constexpr HostId Id(uint64_t number) { return {number * 0x9e3779b97f4a7c15, ~number}; }
// A live member with all attributes of version 1.
wire::Update Member(uint32_t number);

}  // namespace muster::compat
