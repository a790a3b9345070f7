#pragma once

#include <gtest/gtest.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/queries/query_hub.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {

// A QueryHub on a real loop. The rig plays the node, and checks that it is called as a node may be.
class QueryHubFixture : public testing::Test, public core::asking::QueryPort {
 protected:
  using Kind = core::QueryReport::Kind;
  using Status = core::QueryResult::Status;
  static constexpr HostId kAsker = {uint64_t{2} << 32, 2};

  void MakeHub(std::vector<QueryTaker*> takers = {}) {
    const auto run = [this](const std::function<void()>& command) {
      EXPECT_FALSE(is_in_report_);
      is_in_command_ = true;
      command();
      is_in_command_ = false;
      return absl::OkStatus();
    };
    hub_ = std::make_unique<QueryHub>(
        QueryHub::Options{loop_.get(), this, run,
                          [] { return model::MemberSummary{.members_up = 7}; }, std::move(takers)});
  }
  void Report(core::QueryReport report) {
    is_in_report_ = true;
    hub_->OnReports({std::move(report)});
    is_in_report_ = false;
  }
  // Another member asks. Returns the id.
  uint64_t Arrive(const std::string& name, const std::string& payload = "", HostId from = kAsker) {
    Report({.id = ++last_id_, .member = from, .name = name, .payload = payload});
    return last_id_;
  }
  void Turn(int turns = 1) {
    for (int i = 0; i < turns; ++i) uv_run(loop_.get(), UV_RUN_NOWAIT);
  }
  core::QueryResult AnswerTo(uint64_t id) {
    const bool has_come = loop_.RunUntil([&] { return answers_.contains(id); });
    return has_come ? answers_[id] : core::QueryResult{Status::kSilent};
  }

  absl::StatusOr<uint64_t> Begin(core::asking::Query) override {
    EXPECT_TRUE(is_in_command_);
    if (!refusal_.ok()) return refusal_;
    return ++last_id_;
  }
  void Cancel(uint64_t id) override {
    EXPECT_TRUE(is_in_command_);
    cancelled_.push_back(id);
  }
  void Answer(uint64_t id, core::QueryResult result) override {
    EXPECT_TRUE(is_in_command_);
    EXPECT_LE(result.data.size(), core::asking::kQueryBytesMax);
    EXPECT_LE(result.detail.size(), core::asking::kQueryLabelBytesMax);
    EXPECT_TRUE(answers_.emplace(id, std::move(result)).second) << "a second answer";
  }
  core::asking::QueryBytes bytes() const override { return {11, 22}; }

  runtime::Loop loop_;
  std::unique_ptr<QueryHub> hub_;
  uint64_t last_id_ = 0;
  absl::Status refusal_;
  std::map<uint64_t, core::QueryResult> answers_;
  std::vector<uint64_t> cancelled_;
  bool is_in_report_ = false;
  bool is_in_command_ = false;
};

}  // namespace muster::member
