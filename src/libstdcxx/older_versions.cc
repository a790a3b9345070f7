// What code from GCC 16 needs, and the libstdc++ of GCC 12 lacks. See README.md.

#include <cxxabi.h>

#include <exception>
#include <ios>
#include <string>

// The rare case of replace(), in which the new text overlaps the string.
template void std::string::_M_replace_cold(char*, size_type, const char*, size_type, size_type);

namespace muster {

// Called when an exception reaches a noexcept function. Catching it lets the handler print it.
[[noreturn]] void Terminate(void* exception) noexcept __asm__("__cxa_call_terminate");
void Terminate(void* exception) noexcept {
  if (exception != nullptr) abi::__cxa_begin_catch(exception);
  std::terminate();
}

// <iostream> refers to this symbol to require a libstdc++ that constructs std::cout by itself.
// With an older one, kStreams does that, before the constructors of other files.
void RequireStreams() __asm__("_ZSt21ios_base_library_initv");
void RequireStreams() {}
[[gnu::init_priority(101)]] const std::ios_base::Init kStreams;

}  // namespace muster
