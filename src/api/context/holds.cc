#include "src/api/context/holds.h"

#include <utility>

#include "absl/strings/cord.h"
#include "src/api/common/long_text.h"
#include "src/base/check.h"

namespace muster::api {

class Holds::Stream : public ByteSource {
 public:
  Stream(Holds* owner, std::string answer, bool wants_notices, std::function<void()> wake)
      : owner_(owner),
        wants_notices_(wants_notices),
        text_(std::move(answer)),
        wake_(std::move(wake)) {
    owner_->streams_.push_back(this);
  }
  ~Stream() override { std::erase(owner_->streams_, this); }

  size_t Read(char* to, size_t max) override { return TakeFront(&text_, to, max); }
  bool finished() const override { return false; }

  void Beat() {
    if (!text_.empty()) return;
    text_.Append("\n");
    wake_();
  }
  void Tell(const std::string& notice) {
    if (!wants_notices_ || notice.empty()) return;
    text_.Append(notice);
    wake_();
  }

 private:
  Holds* owner_;
  const bool wants_notices_;
  absl::Cord text_;
  std::function<void()> wake_;
};

Holds::~Holds() { MUSTER_CHECK(streams_.empty()); }

std::unique_ptr<ByteSource> Holds::Open(std::string answer, bool wants_notices,
                                        std::function<void()> wake) {
  if (wants_notices) answer += notice_;
  return std::make_unique<Stream>(this, std::move(answer), wants_notices, std::move(wake));
}

void Holds::SetNotice(std::string line) {
  notice_ = std::move(line);
  for (Stream* stream : streams_) stream->Tell(notice_);
}

void Holds::Beat() {
  for (Stream* stream : streams_) stream->Beat();
}

}  // namespace muster::api
