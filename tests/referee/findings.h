#pragma once

#include <map>
#include <string>

#include "absl/strings/str_cat.h"

namespace muster::referee {

// What was wrong in one history: the first case of each kind. A kind begins with its property,
// such as "2 truth: dead is alive".
class Findings {
 public:
  void Add(double at, const std::string& kind, const std::string& text) {
    all_.emplace(kind, absl::StrCat(static_cast<int>(at), " s: ", text));
  }
  // Whether a kind begins like this.
  bool Has(const std::string& prefix) const {
    const auto found = all_.lower_bound(prefix);
    return found != all_.end() && found->first.starts_with(prefix);
  }
  const std::map<std::string, std::string>& all() const { return all_; }

 private:
  std::map<std::string, std::string> all_;
};

}  // namespace muster::referee
