#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/model/inquiries.h"
#include "src/member/queries/inquiry_messages.h"
#include "src/member/queries/path_check.h"
#include "src/member/queries/questions.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/errands.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Asks other members why one of them failed, and whether they reach this host. Also answers them.
class Inquiries : public model::Inquiries {
 public:
  // `questions` and `driver` outlive all calls.
  Inquiries(Questions* questions, runtime::Driver* driver, std::string data_dir);

  // Stops waiting for the disk and for timers. The loop must turn once more.
  void Close();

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
  PathCheckTools path_tools();
  std::vector<HostId> SomePeers() const;

  Questions* const questions_;
  runtime::Driver* const driver_;
  const std::string data_dir_;
  runtime::Errands disk_;             // reads the free space
  std::list<runtime::Timer> timers_;  // of the path checks
  size_t open_rounds_ = 0;
  bool is_closed_ = false;
};

}  // namespace muster::member
