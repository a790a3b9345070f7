#pragma once

#include "src/seal/datagram_sealer.h"

namespace muster::sim {

// Seals simulated datagrams, at a fraction of the cost of a real cipher. It detects the same damage
// and mix-ups, and hides nothing from an attacker.
const seal::Cipher& StandInCipher();

}  // namespace muster::sim
