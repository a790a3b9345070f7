#pragma once

#include <string>
#include <vector>

#include "src/api/access/certificate.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/parts.h"
#include "src/api/schema/schema.h"
#include "src/base/error.h"

namespace muster::api {

// Says what is wrong with this host, and what to do about it. `more`: checks that parts of the
// agent have made.
DoctorAnswer Diagnose(const Backend& backend, const Inquiries::Checkup& checkup,
                      const Validity& certificate, const std::vector<Dns::Check>& more = {});

// What a key cannot protect because of older members, and the remedy. Empty: there are none.
std::string WeakerMembers(const Backend& backend);

}  // namespace muster::api
