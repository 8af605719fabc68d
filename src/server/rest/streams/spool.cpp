// SPDX-License-Identifier: Apache-2.0
#include "spool.hpp"

#include <algorithm>
#include <utility>

#include "vcp/base/system/unnamed_file.hpp"

namespace vcp::rest {
namespace {

std::unexpected<Error> failed(const std::string& what, const Error& error) {
  return fail(error.code == Code::no_space ? Code::no_space : Code::io,
              what + ": " + error.message);
}

}  // namespace

Result<> Spool::push(std::string_view bytes) {
  if (file_size() > 0 || memory_.size() + bytes.size() > kMaxMemory) return push_to_file(bytes);
  memory_.append(bytes);
  return {};
}

Result<> Spool::push_to_file(std::string_view bytes) {
  if (written_ + bytes.size() > kMaxFile) {
    return fail(Code::no_space, "the client has left too many responses unread");
  }
  if (!file_) {
    Result<File> created = create_unnamed_file(directory_);
    if (!created) return failed("cannot create a spool file for responses", created.error());
    file_ = std::move(*created);
  }
  if (const Result<> done = file_->write_at(written_, bytes); !done) {
    return failed("cannot write responses to the spool file", done.error());
  }
  written_ += bytes.size();
  return {};
}

Result<std::string> Spool::pop() {
  if (!memory_.empty() || !file_) return std::exchange(memory_, {});
  std::string part(static_cast<std::size_t>(std::min<std::uint64_t>(file_size(), kPart)), '\0');
  if (const Result<> done = file_->read_at(read_, part); !done) {
    return failed("cannot read responses from the spool file", done.error());
  }
  read_ += part.size();
  if (read_ == written_) {
    file_.reset();
    read_ = written_ = 0;
  }
  return part;
}

}  // namespace vcp::rest
