#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/inquiries/inquiry_messages.h"
#include "src/agent/keys/key_service.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/asking/port.h"
#include "src/core/common/event_report.h"
#include "src/core/node.h"
#include "src/runtime/driver.h"

namespace muster::agent {

// Over which paths a member answers.
struct PathsFound {
  bool has_udp = false;
  bool has_tcp = false;
};

// Pings a member over UDP alone and over TCP alone, at the same time. A single packet can get lost,
// so a path fails only after three pings. `done` can run within the call.
using PathPing = std::function<absl::Status(const HostId& id, core::PingPath path,
                                            std::function<void(bool is_answered)> done)>;
void TryPaths(const PathPing& ping, const HostId& id, std::function<void(const PathsFound&)> done);

// Asks other members why one of them failed, and whether they reach this host. Also answers them.
class Inquiries : public api::Inquiries {
 public:
  // `post` runs a call in the next turn of the loop, unless the agent stops.
  Inquiries(std::string data_dir, std::function<void(std::function<void()>)> post)
      : data_dir_(std::move(data_dir)), post_(std::move(post)) {}

  // Both outlive this object.
  void Attach(runtime::Driver* driver, core::asking::Port* port) {
    driver_ = driver;
    port_ = port;
  }
  // A report of the node. False: it belongs to another kind of question.
  bool OnReport(const core::AskReport& report);

  // ---- api::Inquiries ----
  void CollectEvidence(const HostId& subject,
                       std::function<void(const Testimonies&)> done) override;
  void Examine(std::function<void(const Checkup&)> done) override;

 private:
  struct Answer {
    HostId from;
    std::string text;
    TimePoint at;
    int64_t unix_us = 0;  // the wall clock at that time
  };
  using Answers = std::vector<Answer>;
  struct Round {
    Answers answers;
    std::function<void(const Answers&)> done;
  };
  struct Examination;

  // `some`: the members to ask; null: all.
  absl::Status Ask(const std::vector<HostId>* some, const Inquiry& inquiry, Duration patience,
                   std::function<void(const Answers&)> done);
  void OnQuestion(uint64_t question, const HostId& from, const Inquiry& inquiry);
  void SendAnswer(uint64_t question, const std::string& text);
  void ReadDisk(const std::shared_ptr<Examination>& examination) const;
  PathPing ping() const;
  std::vector<HostId> SomePeers() const;

  const std::string data_dir_;
  const std::function<void(std::function<void()>)> post_;
  runtime::Driver* driver_ = nullptr;
  core::asking::Port* port_ = nullptr;
  LookupMap<uint64_t, Round> rounds_;  // by the number of the question
};

// All that agents ask each other for their users. Passes each report of the node to the object that
// it is for.
class MemberQuestions {
 public:
  MemberQuestions(KeyService::Options keys, std::string data_dir)
      : keys_(std::move(keys)), inquiries_(std::move(data_dir), [this](std::function<void()> call) {
          keys_.Post(std::move(call));
        }) {}

  void Attach(runtime::Driver* driver, core::asking::Port* port) {
    agent::Attach(driver, port, &keys_);
    inquiries_.Attach(driver, port);
  }
  void OnReports(const std::vector<core::AskReport>& reports) {
    for (const core::AskReport& report : reports) {
      if (!inquiries_.OnReport(report)) keys_.OnReport(report);
    }
  }
  // Callbacks that wait do not run any more.
  void Close(std::function<void()> closed) { keys_.Close(std::move(closed)); }

  KeyService& keys() { return keys_; }
  Inquiries& inquiries() { return inquiries_; }

 private:
  KeyService keys_;
  Inquiries inquiries_;
};

}  // namespace muster::agent
