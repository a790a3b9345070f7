#include "src/api/requests/member_list.h"

#include <algorithm>
#include <string>
#include <utility>

#include "src/api/context/pieces.h"
#include "src/api/context/roster.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/base/hash.h"

namespace muster::api {
namespace {

// Builds a member list response incrementally. Each call reuses the cached JSON of one block of
// members, or processes one member.
class MemberListWork {
 public:
  MemberListWork(const Backend& backend, MemberFilter filter, std::shared_ptr<Roster> roster,
                 std::shared_ptr<Pieces> kept, MembersAnswer frame, uint64_t frame_news)
      : backend_(backend),
        filter_(std::move(filter)),
        roster_(std::move(roster)),
        writer_(std::move(kept)),
        frame_(std::move(frame)),
        frame_news_(frame_news) {}

  bool operator()(Edition& edition) {
    if (!roster_->Step()) return false;
    if (block_ < roster_->blocks().size() && !frame_.next_cursor) {
      Write(roster_->blocks()[block_]);
      return false;
    }
    const Piece all = writer_.Finish();
    Digest frame;
    frame.Add(frame_news_);
    frame.Add(frame_.next_cursor.value_or(""));
    edition.items = all.text;
    edition.news = HashCombine(frame.value(), all.news);
    ItemList items;
    items.AddShared(all.text);
    edition.Finish(items.AsReply(frame_, &MembersAnswer::members),
                   HashCombine(frame.value(), all.tag));
    return true;
  }

 private:
  void Write(const Roster::Block& block) {
    // Never reuse the block that ends a page, because the page's cursor is built from `last_`.
    const size_t room = filter_.limit() - writer_.count();
    const bool is_before_page = !filter_.IsAfterCursor(block.members.back().member);
    if (next_ == 0 && (is_before_page || writer_.Reuse(block.key, std::max<size_t>(room, 1) - 1))) {
      ++block_;
      return;
    }
    const auto& [member, shown] = block.members[next_++];
    if (filter_.IsAfterCursor(member) && filter_.Matches(member, shown)) {
      if (room == 0) {
        frame_.next_cursor = MemberFilter::CursorAfter(*last_);
        return;
      }
      const uint64_t news = NewsOf(backend_, member, shown);
      writer_.Add(DumpJson(MemberShape(backend_, member, shown)), news, TagOf(news, member));
      last_ = &member;
    }
    if (next_ < block.members.size()) return;
    writer_.Close(block.key);
    ++block_;
    next_ = 0;
  }

  const Backend& backend_;
  MemberFilter filter_;
  std::shared_ptr<Roster> roster_;
  PieceWriter writer_;
  MembersAnswer frame_;
  uint64_t frame_news_;
  size_t block_ = 0;
  size_t next_ = 0;                         // the next member in the current block
  const core::MemberView* last_ = nullptr;  // the last member written; points into `roster_`
};

class MemberListEditor : public Editor {
 public:
  // `is_whole` means that the request has no filter, so every new version wakes its long polls.
  MemberListEditor(const Backend& backend, std::shared_ptr<Rosters> rosters, MemberFilter filter,
                   bool is_whole)
      : backend_(backend),
        rosters_(std::move(rosters)),
        filter_(std::move(filter)),
        is_whole_(is_whole) {}

  std::shared_ptr<Edition> Current(const Request* reader) override {
    using Need = Rosters::Need;
    MembersAnswer frame = MembersShape(backend_);
    Digest news;
    news.Add(is_whole_ ? frame.version : 0);
    news.Add(frame.warning.value_or(""));
    news.Add(static_cast<uint64_t>(frame.not_back.value_or(0)));
    const auto is_right = [&] {
      return last_ && roster_number_ == rosters_->number() && frame_news_ == news.value();
    };
    Need need = reader == nullptr ? Need::kVersion : Need::kAll;
    if (reader != nullptr && is_right() && last_->MatchesIfNoneMatch(*reader))
      need = Need::kAllButRoundTrips;
    const std::shared_ptr<Roster>& roster = rosters_->Current(need);
    if (is_right()) return last_;
    roster_number_ = rosters_->number();
    frame_news_ = news.value();
    last_ = std::make_shared<Edition>();
    last_->version = frame.version;
    last_->work = MemberListWork(backend_, filter_, roster, kept_, std::move(frame), frame_news_);
    return last_;
  }
  // Includes a share of the full roster, which even a short list keeps in memory.
  size_t bytes() const override {
    const auto sharers = static_cast<size_t>(rosters_.use_count());
    return KeptBytes(*kept_, last_.get()) + backend_.size() * sizeof(Listed) / sharers;
  }

 private:
  const Backend& backend_;
  std::shared_ptr<Rosters> rosters_;
  MemberFilter filter_;
  bool is_whole_;
  std::shared_ptr<Pieces> kept_ = std::make_shared<Pieces>();
  std::shared_ptr<Edition> last_;
  // The inputs from which `last_` was built.
  uint64_t roster_number_ = 0;
  uint64_t frame_news_ = 0;
};

}  // namespace

std::shared_ptr<Topic> MemberTopic(Context& context, const Query& query,
                                   const MemberFilter& filter) {
  const std::string selection = SelectionOf(query);
  return context.topics.Find("members?" + selection, Subject::kMembers, [&] {
    std::shared_ptr<Rosters> rosters = context.rosters.lock();
    if (rosters == nullptr) context.rosters = rosters = std::make_shared<Rosters>(&context.backend);
    return std::make_unique<MemberListEditor>(context.backend, rosters, filter, selection.empty());
  });
}

std::shared_ptr<Edition> AllMembers(Context& context) {
  const Request reader;
  return MemberTopic(context, {}, MemberFilter())->editor().Current(&reader);
}

}  // namespace muster::api
