#include "tests/testing/api_examples.h"

#include <fstream>
#include <string_view>

namespace muster {
namespace {

// Splits a command as a shell does. Single quotes are enough here.
std::vector<std::string> Words(std::string_view line) {
  std::vector<std::string> words(1);
  bool is_quoted = false;
  for (const char c : line) {
    if (c == '\'') {
      is_quoted = !is_quoted;
    } else if (c != ' ' || is_quoted) {
      words.back() += c;
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  return words;
}

ApiExample ReadCommand(std::string_view arguments) {
  const std::vector<std::string> words = Words(arguments);
  ApiExample example{"GET", words[0], "", ""};
  for (size_t i = 1; i + 1 < words.size(); ++i) {
    if (words[i] == "-X") example.method = words[i + 1];
    if (words[i] == "-d") example.body = words[i + 1];
  }
  return example;
}

}  // namespace

std::vector<ApiExample> ReadApiExamples(const std::string& path) {
  constexpr std::string_view kPrompt = "$ api ";
  std::vector<ApiExample> examples;
  std::ifstream page(path);
  bool is_in_block = false;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("```")) {
      is_in_block = line == "```http";
    } else if (is_in_block && line.starts_with(kPrompt)) {
      examples.push_back(ReadCommand(line.substr(kPrompt.size())));
    } else if (is_in_block && !examples.empty()) {
      (examples.back().answer += line) += '\n';
    }
  }
  return examples;
}

}  // namespace muster
