#pragma once

#include <memory>

#include "src/api/consul/catalog.h"
#include "src/api/consul/routes.h"
#include "src/api/context/edition.h"

namespace muster::api::consul {

// Returns the builder of the cached responses for this selection.
std::unique_ptr<Editor> MakeEditor(std::shared_ptr<Catalog> catalog, Selection selection);

}  // namespace muster::api::consul
