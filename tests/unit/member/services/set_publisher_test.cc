#include "src/member/services/set_publisher.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "src/runtime/loop/clock.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

constexpr HostId kSelf = {1, 1};

// Takes events, or refuses them.
class FakePort : public core::events::Port {
 public:
  core::events::SendResult Send(core::events::Draft draft) override {
    core::events::SendResult result;
    result.status = refusal;
    result.retry_after = retry_after;
    ++tries;
    if (!refusal.ok()) return result;
    auto event = std::make_shared<UserEvent>();
    event->sender = kSelf;
    event->sequence = result.sequence = {1, sent.size() + 1};
    event->name = draft.name;
    event->key = draft.key;
    event->payload = draft.payload;
    event->version = draft.is_retained ? 1 : 0;
    sent.push_back(event);
    change = draft.change;
    return result;
  }
  void Written(const Sequence& last) override { written = last; }
  std::vector<UserEventRef> retained() const override { return {}; }
  core::events::Stats stats() const override { return {}; }
  void Drain() override {}
  void SetBehind(bool now) override { is_behind = now; }
  bool is_behind = false;
  core::Proof proof() const override { return {}; }

  absl::Status refusal;
  Duration retry_after;
  int tries = 0;
  std::vector<UserEventRef> sent;
  std::string change;  // of the last event
  Sequence written;
};

class SetPublisherTest : public testing::Test {
 protected:
  SetPublisherTest() {
    publisher_.Attach({&port_, [](const std::function<void()>& command) {
                         command();
                         return absl::OkStatus();
                       }});
  }
  ~SetPublisherTest() override { publisher_.Close(); }

  void Have(uint16_t port) {
    set_ = {{"web", port, model::ServiceStatus::kUp, "", TimePoint(), {}}};
    publisher_.Publish();
  }
  // The port in the last set that has left.
  int LastPort() const {
    const auto set = DecodeServices(port_.sent.back()->payload, TimePoint::FromMicros(1));
    return set && set->size() == 1 ? (*set)[0].port : -1;
  }

  runtime::Loop loop_;
  FakePort port_;
  ServiceSet set_;
  SetPublisher publisher_{loop_.get(), kSelf, [this] { return set_; }};
};

TEST_F(SetPublisherTest, TheFirstChangeLeavesAtOnceAndTheNextOnesTogether) {
  Have(1);
  ASSERT_EQ(port_.sent.size(), 1u);
  EXPECT_EQ(port_.sent[0]->name, "services");
  EXPECT_EQ(port_.sent[0]->key, kSelf.ToHex());
  EXPECT_TRUE(port_.sent[0]->is_retained());
  EXPECT_EQ(port_.written, port_.sent[0]->sequence);
  for (uint16_t port = 2; port < 50; ++port) Have(port);
  EXPECT_EQ(port_.sent.size(), 1u);
  EXPECT_TRUE(loop_.RunUntil([&] { return port_.sent.size() == 2; }));
  EXPECT_EQ(LastPort(), 49);
}

TEST_F(SetPublisherTest, AChangeCostsTheSameWithAnyNumberOfServicesAndEarlierChanges) {
  const auto publish = [&] {
    const size_t before = port_.sent.size();
    publisher_.Publish();
    ASSERT_TRUE(loop_.RunUntil([&] { return port_.sent.size() > before; }));
    if (before == 0) return;
    EXPECT_EQ(ApplyServiceChange(port_.sent[before - 1]->payload, port_.change),
              port_.sent[before]->payload);
  };
  for (const size_t count : {5u, 64u}) {
    while (set_.size() < count) {
      const auto port = static_cast<uint16_t>(8000 + set_.size());
      set_.push_back({"web", port, model::ServiceStatus::kUp, "", runtime::MonotonicNow(), {}});
    }
    publish();
    for (size_t i = 0; i < 5; ++i) {
      Service& service = set_[count - 1 - i];
      service.status = model::ServiceStatus::kDown;
      service.since = runtime::MonotonicNow();
      publish();
      EXPECT_LE(port_.change.size(), 20u) << count << " services";
    }
  }
}

TEST_F(SetPublisherTest, TheSameSetIsNotSentAgain) {
  Have(1);
  Have(2);
  Have(1);
  EXPECT_FALSE(loop_.RunUntil([&] { return port_.sent.size() > 1; }, 2 * SetPublisher::kPauseMs));
  Have(3);
  EXPECT_EQ(port_.sent.size(), 2u) << "the pause is over";
}

TEST_F(SetPublisherTest, ARefusedSetIsTriedAgain) {
  port_.refusal = absl::ResourceExhaustedError("too much");
  port_.retry_after = Duration::Millis(1);
  Have(1);
  EXPECT_TRUE(loop_.RunUntil([&] { return port_.tries >= 2; }));
  port_.refusal = absl::OkStatus();
  EXPECT_TRUE(loop_.RunUntil([&] { return !port_.sent.empty(); }));
  EXPECT_EQ(LastPort(), 1);
}

TEST_F(SetPublisherTest, WhatOthersHoldOfTheLastRunIsReplaced) {
  publisher_.Correct(*port_.sent.emplace_back(std::make_shared<UserEvent>()));
  ASSERT_EQ(port_.sent.size(), 2u) << "even if this host has no services";
  publisher_.Correct(*port_.sent[1]);
  EXPECT_FALSE(loop_.RunUntil([&] { return port_.sent.size() > 2; }, 2 * SetPublisher::kPauseMs));
  UserEvent removal = *port_.sent[1];
  removal.sender = {2, 1};
  removal.payload.clear();
  publisher_.Correct(removal);
  EXPECT_EQ(port_.sent.size(), 3u) << "somebody has taken us for dead";
}

TEST_F(SetPublisherTest, RemovesTheSetOfAnother) {
  publisher_.Remove({2, 1});
  ASSERT_EQ(port_.sent.size(), 1u);
  EXPECT_EQ(port_.sent[0]->key, (HostId{2, 1}).ToHex());
  EXPECT_TRUE(port_.sent[0]->is_removal());
  EXPECT_EQ(port_.written, port_.sent[0]->sequence);
}

}  // namespace
}  // namespace muster::member
