#include "src/api/events/event_streams.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "src/api/offer/event_hub.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class HubStreams : public testing::Test {
 protected:
  static constexpr size_t kEventsMax = 8;
  HubStreams() {
    limits_.streams_max = 2;
    hub_.set_backlog({kEventsMax});
  }
  std::unique_ptr<ByteSource> Open(Framing framing) {
    EventStreams::Options options;
    options.framing = framing;
    options.hello = std::make_shared<absl::Cord>(
        WriteEvent(framing, "3-0", "hello", absl::Cord("{\"hello\":1}")));
    options.reader.wake = [this] { ++wakes_; };
    return streams_.Open(std::move(options));
  }
  // The place of the event is its number.
  void Publish() { hub_.Publish(StoreEvent::kFailed, ""); }
  // That event, as a JSON line.
  std::string Line(size_t number) const { return backend_.past.events[number - 1].data + "\n"; }
  static std::string ReadAll(ByteSource& source, size_t block = 1024) {
    std::string out;
    std::string buffer(block, '\0');
    while (const size_t size = source.Read(buffer.data(), block)) out.append(buffer, 0, size);
    return out;
  }

  Limits limits_;
  FakeBackend backend_;
  EventHub hub_{&backend_};
  EventStreams streams_{&limits_, &hub_};
  int wakes_ = 0;
};

TEST_F(HubStreams, FrameAsServerSentEvents) {
  const auto stream = Open(Framing::kServerSent);
  Publish();
  EXPECT_EQ(ReadAll(*stream),
            "id: 3-0\nevent: hello\ndata: {\"hello\":1}\n\n"
            "id: 3-1\nevent: store.failed\ndata: " +
                Line(1) + "\n");
  streams_.Beat();
  EXPECT_EQ(ReadAll(*stream), ":\n\n");
}

TEST_F(HubStreams, FrameAsJsonLinesInPiecesOfAnySize) {
  const auto stream = Open(Framing::kJsonLines);
  Publish();
  Publish();
  EXPECT_EQ(ReadAll(*stream, 1), "{\"hello\":1}\n" + Line(1) + Line(2));
  streams_.Beat();
  EXPECT_EQ(ReadAll(*stream), " ") << "a blank between two lines says nothing in JSON";
}

TEST_F(HubStreams, GiveAllEventsThatFitAtOnce) {
  const auto stream = Open(Framing::kJsonLines);
  Publish();
  Publish();
  std::string buffer(1024, '\0');
  buffer.resize(stream->Read(buffer.data(), buffer.size()));
  EXPECT_EQ(buffer, "{\"hello\":1}\n" + Line(1) + Line(2));
}

TEST_F(HubStreams, WakeOnlyClientsThatWait) {
  const auto stream = Open(Framing::kJsonLines);
  Publish();
  EXPECT_EQ(wakes_, 0) << "it has not read yet";
  ReadAll(*stream);
  Publish();
  Publish();
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(ReadAll(*stream), Line(2) + Line(3));
  streams_.Beat();
  EXPECT_EQ(wakes_, 2);
}

TEST_F(HubStreams, MissNothingWithinTheLimit) {
  const auto stream = Open(Framing::kJsonLines);
  for (size_t i = 1; i <= kEventsMax; ++i) Publish();
  EXPECT_EQ(ReadAll(*stream).find("reset"), std::string::npos);
  EXPECT_FALSE(stream->finished());
}

TEST_F(HubStreams, EndWithAResetIfTheyAreSlowAndTheDiskFails) {
  backend_.past.read_status = absl::UnavailableError("the disk is broken");
  const auto slow = Open(Framing::kServerSent);
  const auto fast = Open(Framing::kJsonLines);
  for (size_t i = 1; i <= kEventsMax + 1; ++i) {
    Publish();
    EXPECT_NE(ReadAll(*fast), "");
  }
  ReadAll(*slow);
  backend_.events.Run();
  const std::string text = ReadAll(*slow);
  EXPECT_NE(text.find("id: 3-9\nevent: reset\ndata: {"), std::string::npos) << text;
  EXPECT_NE(text.find("the disk is broken"), std::string::npos) << text;
  EXPECT_TRUE(slow->finished());
  EXPECT_FALSE(fast->finished());
  EXPECT_EQ(hub_.kept_events(), 0u);
}

TEST_F(HubStreams, HaveALimit) {
  auto first = Open(Framing::kJsonLines);
  const auto second = Open(Framing::kJsonLines);
  EXPECT_EQ(Open(Framing::kJsonLines), nullptr);
  first.reset();
  EXPECT_NE(Open(Framing::kJsonLines), nullptr);
}

TEST_F(HubStreams, EndWhenTheServerCloses) {
  const auto stream = Open(Framing::kJsonLines);
  ReadAll(*stream);
  streams_.Close();
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(ReadAll(*stream), "");
  EXPECT_TRUE(stream->finished());
}

}  // namespace
}  // namespace muster::api
