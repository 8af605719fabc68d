// SPDX-License-Identifier: Apache-2.0
#include "foreign.hpp"

#include <algorithm>
#include <array>

#include "vcp/wasm/module_info.hpp"

namespace vcp::wasm {
namespace {

struct Format {
  std::string_view magic;
  std::string_view advice;
};

constexpr std::string_view kCompressed = "the file is compressed: unpack it first";
constexpr std::string_view kNative =
    "this is a native executable, not WebAssembly: compile the program for wasm32-wasip1, or "
    "build C and C++ with vcp-build in a clean source tree";
constexpr std::string_view kScript =
    "this is a script, not WebAssembly: submit its interpreter, compiled for wasm32-wasip1, with "
    "the script as a file, as in `vcp submit python fit.py`";
constexpr std::string_view kText =
    "this is text, not WebAssembly: compile a program for wasm32-wasip1; for a script, submit its "
    "interpreter with the script as a file";

constexpr std::array kFormats{
    Format{"\x1f\x8b", kCompressed},          // gzip
    Format{"PK\x03\x04", kCompressed},        // zip
    Format{"BZh", kCompressed},               // bzip2
    Format{"\xfd\x37zXZ", kCompressed},       // xz
    Format{"\x28\xb5\x2f\xfd", kCompressed},  // Zstandard
    Format{"\x7f\x45LF", kNative},            // ELF
    Format{"MZ", kNative},                    // Windows
    Format{"\xcf\xfa\xed\xfe", kNative},      // macOS
    Format{"\xca\xfe\xba\xbe", kNative},      // macOS universal binary, or Java class
    Format{"!<arch>\n", "this is a library, not a program: link it for wasm32-wasip1"},
    Format{"BC\xc0\xde", "this is LLVM bitcode, not a program: link it for wasm32-wasip1"},
    Format{"\xff\xfe", "this is UTF-16 text: save it as UTF-8"},
    Format{"\xfe\xff", "this is UTF-16 text: save it as UTF-8"},
    Format{"#!", kScript},
};

}  // namespace

std::string describe_foreign(std::string_view bytes) {
  if (bytes.empty()) return "the file is empty";
  if (is_binary(bytes)) return {};
  for (const Format& format : kFormats) {
    if (bytes.starts_with(format.magic)) return std::string(format.advice);
  }
  if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);  // a byte-order mark
  // The WebAssembly text format begins with a parenthesis or a comment.
  const std::size_t start = std::min(bytes.find_first_not_of(" \t\r\n"), bytes.size());
  if (bytes.substr(start, 1) == "(" || bytes.substr(start, 2) == ";;") return {};
  const bool text = std::ranges::all_of(bytes.substr(0, 512), [](char c) {
    return c == '\t' || c == '\n' || c == '\r' || static_cast<unsigned char>(c) >= ' ';
  });
  return std::string(text ? kText : "this is neither WebAssembly nor its text format");
}

}  // namespace vcp::wasm
