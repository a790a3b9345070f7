#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "src/wire/message.h"

// The rules for a member's attributes. The codec checks bytes from the network with them, and the
// agent checks what its user typed.

namespace muster::wire {

// A hash of all attributes but `more`; never 0. Equal attributes have the same hash on every host.
uint32_t AttributesHash(const Attributes& attributes);

// The version in `attributes.agent`. A later version can write more behind it, after a space.
std::string_view VersionOf(const Attributes& attributes);

// The member has `more`, but an agent of the first level has dropped it on the way. A member with
// `more` writes a hash of it into `agent`, as in "0.9.0 +3fa1".
bool LacksMore(const Attributes& attributes);

enum class AttributesFault : uint8_t {
  kNone = 0,
  kNameLength,  // empty, or above limits::kNameBytesMax
  kNameText,    // "." or "..", or a character other than a letter, a digit, '-', '.' or '_'
  kAddress,     // not one host's address with a port
  kTagCount,
  kTagBytes,
  kTagKey,    // empty, or a character that is not allowed in names and is not '/'
  kTagOrder,  // not sorted by key, or a key appears twice
  kTagValue,  // a control character
  kAgentLength,
  kAgentText,  // not printable ASCII
};
// The first broken rule. Allocates nothing.
AttributesFault FindFault(const Attributes& attributes);
// An error text for the user; empty if the attributes are valid.
std::string CheckAttributes(const Attributes& attributes);

// 1 to 128 letters, digits, '-', '.' and '_', all ASCII. Not "." and "..": in URLs and paths they
// mean folders.
bool IsValidName(std::string_view name);
// 1 to 128 bytes of printable ASCII.
bool IsValidCluster(std::string_view cluster);
// The address of one host, with a port: not unspecified, multicast or broadcast.
bool IsValidMemberAddress(const Address& address);

}  // namespace muster::wire
