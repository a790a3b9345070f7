#include "src/runtime/checks/ca_certificates.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/model/error_codes.h"

namespace muster::runtime {
namespace {

// Checks that `der` is exactly one DER SEQUENCE: the tag 0x30, the number of length bytes, the
// length, and that many bytes of content.
bool IsWholeDer(std::string_view der) {
  if (der.size() < 5 || der[0] != 0x30) return false;
  const size_t length_bytes = static_cast<uint8_t>(der[1]) ^ 0x80U;
  if (length_bytes > 3) return false;
  size_t length = 0;
  for (const char byte : der.substr(2, length_bytes)) {
    length = length << 8 | static_cast<uint8_t>(byte);
  }
  return der.size() == 2 + length_bytes + length;
}

absl::StatusOr<std::string> ReadOpenCaFile(int fd, const std::string& path) {
  struct stat facts = {};
  if (fstat(fd, &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return Error(errors::kBadPath, path + " is not a regular file", "specify a PEM file");
  }
  std::string text;
  if (static_cast<size_t>(facts.st_size) > kCaFileBytesMax) {
    return Error(errors::kFileTooLarge,
                 absl::StrCat(path, " has ", facts.st_size, " bytes, and the limit is ",
                              kCaFileBytesMax >> 20, " MiB"),
                 "specify a PEM file with only the CA of this service");
  }
  text.resize(static_cast<size_t>(facts.st_size));
  const ssize_t size = read(fd, text.data(), text.size());
  if (size < 0) return FileError(errno, path).At("cannot read " + path);
  text.resize(static_cast<size_t>(size));
  if (HasPemCertificates(text)) return text;
  return Error(errors::kBadCheck, path + " contains no PEM certificate, or a damaged one",
               "specify the certificate of the CA, not its key; convert a DER file with: openssl "
               "x509 -inform der -in FILE");
}

}  // namespace

bool HasPemCertificates(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  size_t begin = text.find(kBegin);
  if (begin == std::string_view::npos) return false;
  for (; begin != std::string_view::npos; begin = text.find(kBegin)) {
    text.remove_prefix(begin + kBegin.size());
    const size_t end = text.find("-----END CERTIFICATE-----");
    std::string der;
    if (end == std::string_view::npos || !absl::Base64Unescape({text.data(), end}, &der))
      return false;
    if (!IsWholeDer(der)) return false;
  }
  return true;
}

absl::StatusOr<std::string> ReadCaFile(const std::string& path) {
  // Without O_NONBLOCK, opening a FIFO would block until it has a writer.
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0) return FileError(errno, path).At("cannot read " + path);
  absl::StatusOr<std::string> text = ReadOpenCaFile(fd, path);
  close(fd);
  return text;
}

std::string VersionOfFile(const std::string& path) {
  struct stat facts = {};
  if (stat(path.c_str(), &facts) != 0) return "";
  return absl::StrCat(facts.st_dev, " ", facts.st_ino, " ", facts.st_size, " ",
                      facts.st_ctim.tv_sec, " ", facts.st_ctim.tv_nsec);
}

}  // namespace muster::runtime
