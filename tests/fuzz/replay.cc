// Runs a fuzz target over the committed corpus as an ordinary test, under any compiler:
//     replay TARGET DIR
// Each file is tried whole, cut at every byte, and with each single byte inverted.

#include "tests/fuzz/replay.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <vector>

namespace {

std::map<std::string, ReplayTarget::Function>& Targets() {
  static std::map<std::string, ReplayTarget::Function> targets;
  return targets;
}

// Copies the data into a block of the exact size, so that the address sanitizer finds reads past
// the end.
void RunOne(ReplayTarget::Function target, const char* data, size_t size) {
  const std::vector<uint8_t> input(data, data + size);
  target(input.data(), input.size());
}

size_t RunVariants(ReplayTarget::Function target, std::string bytes) {
  for (size_t size = 0; size <= bytes.size(); ++size) RunOne(target, bytes.data(), size);
  for (char& byte : bytes) {
    byte = static_cast<char>(~byte);
    RunOne(target, bytes.data(), bytes.size());
    byte = static_cast<char>(~byte);
  }
  return 2 * bytes.size() + 1;
}

}  // namespace

ReplayTarget::ReplayTarget(const char* name, Function function) { Targets()[name] = function; }

int main(int argc, char** argv) {
  if (argc != 3 || !Targets().contains(argv[1])) {
    std::fprintf(stderr, "usage: replay TARGET DIR\n");
    return 2;
  }
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(argv[2])) {
    files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  size_t runs = 0;
  for (const std::filesystem::path& path : files) {
    std::ifstream file(path, std::ios::binary);
    std::printf("%s\n", path.filename().c_str());
    runs += RunVariants(Targets()[argv[1]],
                        {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()});
  }
  std::printf("%zu files, %zu runs\n", files.size(), runs);
  return files.empty() ? 1 : 0;
}
