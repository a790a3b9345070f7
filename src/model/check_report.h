#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/time.h"
#include "src/model/service_key.h"

// What a host tells `muster why SERVICE` about the health checks of its instances.

namespace muster::model {

// The setting `check-output`: where the output of a failed health check can be read.
enum class CheckOutput : uint8_t { kLog, kLocal, kCluster };
inline constexpr std::array<std::string_view, 3> kCheckOutputNames = {"log", "local", "cluster"};

struct CheckFailure {
  static constexpr size_t kTextBytesMax = 512;
  static constexpr size_t kOutputBytesMax = 1024;

  TimePoint at = {};        // when it was last observed
  std::string reason = {};  // empty if there is no failure
  std::string cause = {};
  std::string advice = {};
  std::string output = {};  // of a command, or the start of an HTTP body; it can hold secrets
};

// The numbers of both enums are part of the wire format.
struct CheckReport {
  enum class Checker : uint8_t {
    kUnknown = 0,  // the process that held the instance has ended without naming a check
    kNobody = 1,
    kAgent = 2,
    kHolder = 3,  // it reports the status, and perhaps names its check
  };
  // Why the output is missing.
  enum class Withheld : uint8_t {
    kNo = 0,
    kLogOnly = 1,
    kLocalOnly = 2,
    kUnencrypted = 3,
    kNeedsOperate = 4,
  };

  ServiceKey key;
  Checker checker = Checker::kUnknown;
  std::string check = {};     // without arguments and other secrets
  TimePoint checked_at = {};  // of the agent's latest check, if there was one
  CheckFailure failure = {};  // the present one, or else that of the last outage
  Withheld withheld = Withheld::kNo;
};

struct CheckQuery {
  std::string service;
  uint16_t port = 0;  // 0 selects all ports
  bool may_operate = false;
};

enum class CheckReader : uint8_t { kThisHost, kEncryptedPeer, kUnencryptedPeer };

// Removes the output from `reports` unless this reader may have it.
void WithholdOutput(CheckOutput setting, CheckReader reader, bool may_operate,
                    std::vector<CheckReport>* reports);

// The start of `text`, with at most `bytes_max` bytes and without a split UTF-8 character.
std::string Truncate(std::string_view text, size_t bytes_max);

}  // namespace muster::model
