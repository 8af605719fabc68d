// SPDX-License-Identifier: Apache-2.0
#include "expression.hpp"

#include <algorithm>
#include <cstddef>

namespace vcp::wasm2r1cs {
namespace {

class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  std::vector<Expression> read() {
    std::vector<Expression> all;
    for (skip(); at_ < text_.size() && text_[at_] != ')'; skip()) {
      const std::size_t begin = at_;
      std::vector<Expression> items;
      if (text_[at_] == '(') {
        ++at_;
        items = read();
        ++at_;
      } else if (text_[at_] == '"') {
        while (text_[++at_] != '"') at_ += text_[at_] == '\\' ? 1 : 0;
        ++at_;
      } else {
        at_ = std::min(text_.find_first_of(" \t\r\n()\";", at_), text_.size());
      }
      all.push_back({.text = text_.substr(begin, at_ - begin), .items = std::move(items)});
    }
    return all;
  }

 private:
  [[nodiscard]] bool is_next(std::string_view word) const {
    return text_.substr(at_).starts_with(word);
  }

  void skip() {
    for (; at_ < text_.size(); ++at_) {
      if (is_next(";;")) {
        at_ = std::min(text_.find('\n', at_), text_.size() - 1);
      } else if (is_next("(;")) {
        skip_comment();
      } else if (!std::string_view(" \t\r\n").contains(text_[at_])) {
        return;
      }
    }
  }

  /// Advances to the last character of a comment, which may contain nested comments.
  void skip_comment() {
    for (unsigned depth = 0;; ++at_) {
      const bool begins = is_next("(;");
      if (!begins && !is_next(";)")) continue;
      depth = begins ? depth + 1 : depth - 1;
      ++at_;
      if (depth == 0) return;
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

std::vector<Expression> read_expressions(std::string_view text) { return Reader(text).read(); }

}  // namespace vcp::wasm2r1cs
