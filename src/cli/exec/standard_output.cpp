// SPDX-License-Identifier: Apache-2.0
#include "standard_output.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "file_stamp.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli::exec {

bool is_output_an_empty_file() {
  const auto stamp = FileStamp::of(STDOUT_FILENO);
  return stamp && stamp->is_file() && stamp->size == 0 &&
         (::fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND) == 0 &&
         ::lseek(STDOUT_FILENO, 0, SEEK_CUR) == 0;
}

void warn_of_failed_seek(const Journal& journal) {
  const auto stamp = FileStamp::of(STDOUT_FILENO);
  if (!journal.failed_to_seek || !stamp || !stamp->is_file()) return;
  print_warning(
      "the program could not seek in standard output or learn its position, so a header may be "
      "unfilled; that works only in an empty file, as after > FILE");
}

Result<> write_output(const TaskResult& result) {
  VCP_TRY(OutputFile("-").write(result.output));
  // The move is relative, so that no result can lead a later command into what others have written.
  const std::uint64_t size = result.output.size();
  if (const std::uint64_t position = result.journal.output_position.value_or(size); position < size)
    ::lseek(STDOUT_FILENO, -static_cast<off_t>(size - position), SEEK_CUR);
  return {};
}

}  // namespace vcp::cli::exec
