// SPDX-License-Identifier: Apache-2.0
#include "journal.hpp"

#include "vcp/base/file_list.hpp"
#include "vcp/base/text/number.hpp"

namespace vcp::cli::exec {
namespace {

constexpr std::size_t kMaxJournalRecords = 1'000'000;
constexpr std::size_t kMaxJournalBytes = std::size_t{64} << 20;
constexpr std::size_t kMaxJournalRecordBytes = 8'192;

bool add_changed_path(std::set<std::string>& paths, std::string_view path) {
  paths.emplace(path);
  return path.starts_with('/') && path_problem(path.substr(1)).empty();
}

/// Returns whether the record is valid.
bool add_record(Journal& journal, char letter, std::string_view text) {
  switch (letter) {
    case 'R':
    case 'W':
    case 'L':
    case 'T':
    case 'K':
      journal.accesses.push_back({static_cast<Access::Kind>(letter), std::string(text)});
      return text.starts_with('/');
    case 'V':
      journal.missed_variables.emplace_back(text);
      return true;
    case 'D':
      return add_changed_path(journal.deleted, text);
    case 'M':
      return add_changed_path(journal.made_folders, text);
    case 'S':
      return add_changed_path(journal.made_links, text);
    case 'I':
      journal.wants_input = true;
      return text.empty();
    case 'P':
      journal.input_position = parse_number(text);
      return journal.input_position.has_value();
    case 'O':
      journal.missed_libraries.emplace_back(text);
      return true;
    case 'Y':
      journal.missed_symbols.emplace_back(text);
      return true;
    case 'F':
      journal.failed_to_seek = true;
      return text.empty();
    case 'E':
      journal.output_position = parse_number(text);
      return journal.output_position.has_value();
    default:
      return false;
  }
}

}  // namespace

Result<Journal> parse_journal(std::string_view bytes) {
  Journal journal;
  for (std::size_t number = 1; !bytes.empty(); ++number) {
    if (number > kMaxJournalRecords || bytes.size() > kMaxJournalBytes) {
      return fail(Code::too_large, "the result's journal is too large to be checked");
    }
    const std::size_t end = bytes.find('\0');
    if (end == 0 || end > kMaxJournalRecordBytes ||
        !add_record(journal, bytes.front(), bytes.substr(1, end - 1))) {
      return fail(Code::malformed,
                  "record " + std::to_string(number) + " of the result's journal is invalid");
    }
    bytes.remove_prefix(end + 1);
  }
  return journal;
}

}  // namespace vcp::cli::exec
