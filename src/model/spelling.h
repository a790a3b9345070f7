#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::model {

// The candidate with the fewest edits from `typed`: insert, delete, replace, or swap two
// neighbours. Words of three letters and more may differ by one edit, and those of six and more by
// two. Leading dashes do not count. A candidate that begins with three letters or more of `typed`
// counts as one edit. Empty if there is no near one.
std::string Nearest(std::string_view typed, const std::vector<std::string>& candidates);
// "did you mean 'NEAREST'?", or empty.
std::string DidYouMean(std::string_view typed, const std::vector<std::string>& candidates);

}  // namespace muster::model
