#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/model/inquiries.h"
#include "src/member/queries/inquiry_messages.h"
#include "src/member/queries/questions.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/errands.h"

namespace muster::member {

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
class Inquiries : public model::Inquiries {
 public:
  // `questions` and `driver` outlive all calls.
  Inquiries(Questions* questions, runtime::Driver* driver, std::string data_dir);

  // Stops waiting for the disk. The loop must turn once more.
  void Close() { disk_.Close(); }

  // A question of another member. False: it is another kind of question.
  bool OnQuestion(const core::AskReport& report);

  // ---- model::Inquiries ----
  void CollectEvidence(const HostId& subject,
                       std::function<void(const Testimonies&)> done) override;
  void Examine(std::function<void(const Checkup&)> done) override;

 private:
  struct Examination;

  // `some`: the members to ask; null: all.
  void Ask(const std::vector<HostId>* some, const Inquiry& inquiry, Duration patience,
           Questions::Done done);
  void ReadDisk(const std::shared_ptr<Examination>& examination);
  PathPing ping() const;
  std::vector<HostId> SomePeers() const;

  Questions* const questions_;
  runtime::Driver* const driver_;
  const std::string data_dir_;
  runtime::Errands disk_;  // reads the free space
  size_t open_rounds_ = 0;
};

}  // namespace muster::member
