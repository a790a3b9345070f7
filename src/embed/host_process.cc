#include "src/embed/host_process.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/runtime/embedding/error_codes.h"

namespace muster::embed {
namespace {

// The number of free descriptors that are needed to set up the event loop.
constexpr size_t kFirstDescriptors = 8;

absl::Status CheckDescriptors() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) >= 0) continue;
    return Error(errors::kStdioClosed,
                 absl::StrCat("descriptor ", fd, " is closed, so a socket would take its place"),
                 "open /dev/null as descriptors 0, 1 and 2 first");
  }
  std::vector<int> taken;
  int error = 0;
  while (error == 0 && taken.size() < kFirstDescriptors) {
    const int fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) error = errno;
    if (fd >= 0) taken.push_back(fd);
  }
  for (const int fd : taken) close(fd);
  return error == 0 ? absl::OkStatus() : SystemError(error);
}

// Returns the protobuf functions that this library imports, from its dynamic symbol table.
std::vector<const char*> ProtobufImports(const link_map& library) {
  const auto table = [&library](ElfW(Sxword) tag) -> const void* {
    for (const ElfW(Dyn)* entry = library.l_ld; entry->d_tag != DT_NULL; ++entry) {
      if (entry->d_tag != tag) continue;
      // On most processors, the loader has added the library's address already.
      const ElfW(Addr) at = entry->d_un.d_ptr;
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the table holds addresses as numbers
      return reinterpret_cast<const void*>(at < library.l_addr ? at + library.l_addr : at);
    }
    return nullptr;
  };
  const auto* const hash = static_cast<const Elf_Symndx*>(table(DT_HASH));
  const auto* const symbols = static_cast<const ElfW(Sym)*>(table(DT_SYMTAB));
  const auto* const names = static_cast<const char*>(table(DT_STRTAB));
  std::vector<const char*> imports;
  if (hash == nullptr || symbols == nullptr || names == nullptr) return imports;
  for (size_t i = 0; i < hash[1]; ++i) {
    const ElfW(Sym)& symbol = symbols[i];
    const bool is_call = symbol.st_shndx == SHN_UNDEF && ELF64_ST_TYPE(symbol.st_info) == STT_FUNC;
    const char* const name = names + symbol.st_name;
    if (is_call && absl::StrContains(name, "6google8protobuf")) imports.push_back(name);
  }
  return imports;
}

std::string FileOf(const void* address) {
  Dl_info info{};
  return dladdr(address, &info) != 0 && info.dli_fname != nullptr ? info.dli_fname : "";
}

// Returns the file name without "-lite", because the lite library is a subset of the full one.
std::string ProtobufOf(const void* address) {
  const std::string file = FileOf(address);
  return absl::StrReplaceAll(file.substr(file.rfind('/') + 1), {{"-lite", ""}});
}

// Detects a conflicting protobuf: the loader prefers the application's symbols to our dependency's.
absl::Status CheckProtobuf() {
  static constexpr int kInThisLibrary = 0;
  void* const self = dlopen(FileOf(&kInThisLibrary).c_str(), RTLD_LAZY | RTLD_NOLOAD);
  if (self == nullptr) return absl::OkStatus();  // linked statically into the application
  link_map* library = nullptr;
  Error error;
  if (dlinfo(self, RTLD_DI_LINKMAP, &library) == 0) {
    for (const char* name : ProtobufImports(*library)) {
      const void* const bound = dlsym(RTLD_DEFAULT, name);
      const void* const wanted = dlsym(self, name);
      if (bound == wanted || ProtobufOf(bound) == ProtobufOf(wanted)) continue;
      error = {errors::kOtherProtobuf,
               absl::StrCat("this application uses a different protobuf library, in ",
                            FileOf(bound), "; libmuster needs ", FileOf(wanted)),
               "link the application with that protobuf, or link its own statically and with "
               "-Wl,--exclude-libs,ALL (under Bazel, also features = "
               "[\"-supports_start_end_lib\"]); or run 'muster agent' beside it"};
      break;
    }
  }
  dlclose(self);
  return error;
}

}  // namespace

absl::Status CheckHostProcess() {
  MUSTER_RETURN_IF_ERROR(CheckDescriptors());
  return CheckProtobuf();
}

}  // namespace muster::embed
