#pragma once

#include <functional>

#include "tests/referee/history.h"

namespace muster::referee {

// Drops troubles, hosts and settings for as long as the history stays wrong. Gives up after about
// 200 calls of `is_wrong`.
History Minimise(History history, const std::function<bool(const History&)>& is_wrong);

}  // namespace muster::referee
