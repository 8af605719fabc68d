// SPDX-License-Identifier: Apache-2.0
#include "data_directory.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <fstream>

namespace vcp::wasm {
namespace {

std::filesystem::path make_directory() {
  std::string path = testing::TempDir() + "vcp-data-XXXXXX";
  if (mkdtemp(path.data()) == nullptr) throw std::runtime_error("no directory for a test");
  return path;
}

/// Calls a function whose arguments are a descriptor, how to look up, a path and others.
std::string on_path(std::string_view function, std::string_view path, const Lookup& how,
                    std::string_view arguments) {
  std::string text = "(block (result i32) ";
  for (std::size_t i = 0; i < path.size(); ++i) {
    text += fmt::format("(i32.store8 (i32.const {}) (i32.const {})) ", 2'000 + i,
                        static_cast<unsigned char>(path[i]));
  }
  return text + fmt::format(
                    "(call ${} (i32.const {}) (i32.const {}) (i32.const 2000) "
                    "(i32.const {}) {}))",
                    function, how.fd, how.follow ? 1 : 0, path.size(), arguments);
}

}  // namespace

DataDirectory::DataDirectory() : outside(make_directory()) { create_directory(data); }

DataDirectory::~DataDirectory() { remove_all(outside); }

void DataDirectory::write(const std::string& path, std::string_view content) const {
  create_directories((data / path).parent_path());
  std::ofstream(data / path, std::ios::binary) << content;
}

std::string open(std::string_view path, const Lookup& how) {
  return on_path("path_open", path, how,
                 fmt::format("(i32.const {}) (i64.const {}) (i64.const 0) (i32.const 0) "
                             "(i32.const 0)",
                             how.flags, how.rights));
}

std::string get_state(std::string_view path, const Lookup& how) {
  return on_path("path_filestat_get", path, how, "(i32.const 64)");
}

std::string read(int size) {
  return fmt::format(
      "(block (result i32) (i32.store (i32.const 16) (i32.const 2000)) "
      "(i32.store (i32.const 20) (i32.const {})) {})",
      size, on_file("fd_read", "(i32.const 16) (i32.const 1) (i32.const 20)"));
}

std::string on_file(std::string_view function, std::string_view arguments) {
  return fmt::format("(call ${} (i32.load (i32.const 0)) {})", function, arguments);
}

std::string put(const std::string& expression) { return "(call $put32 " + expression + ")"; }

std::string load(int address) { return fmt::format("(i32.load (i32.const {}))", address); }

std::string put64(int address) {
  return fmt::format("(call $put (i64.load (i32.const {})))", address);
}

std::string must(const std::string& expression) {
  return "(if " + expression + " (then unreachable))";
}

}  // namespace vcp::wasm
