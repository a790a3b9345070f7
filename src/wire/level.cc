#include "src/wire/level.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "src/wire/attributes.h"

namespace muster::wire {

Level LevelOf(const Attributes& attributes) {
  static constexpr std::array<std::string_view, 3> kOfFirstLevel = {"0.1.0", "0.2.0", "0.3.0"};
  const std::string_view version = VersionOf(attributes);
  if (attributes.name.empty() || std::ranges::contains(kOfFirstLevel, version)) {
    return Level::kFirst;
  }
  if (version.starts_with("0.11.") || version.starts_with("0.12.")) return Level::kFifth;
  if (version.starts_with("0.13.")) return Level::kSixth;
  const bool is_before_0_10 = version.size() > 3 && version.starts_with("0.") && version[3] == '.';
  if (!is_before_0_10) return version.starts_with("0.10.") ? Level::kFourth : kOwnLevel;
  return version[2] < '8' ? Level::kSecond : Level::kThird;
}

Level LevelToRead(Reason reason, uint32_t notes) {
  return reason == Reason::kOther || (notes & ~kAllNotes) != 0 ? Level::kSecond : Level::kFirst;
}

Update ForLevel(Update update, Level level) {
  if (level > Level::kFirst) return update;
  if (update.reason == Reason::kOther) update.reason = Reason::kNone;
  // Omit attributes with a note that this level does not know. Removing only the note would change
  // their hash, and the member would refute the record forever.
  if (update.attributes && (update.attributes->notes & ~kAllNotes) != 0) update.attributes.reset();
  return update;
}

}  // namespace muster::wire
