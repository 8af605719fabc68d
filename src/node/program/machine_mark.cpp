// SPDX-License-Identifier: Apache-2.0
#include "machine_mark.hpp"

#include <algorithm>
#include <optional>
#include <system_error>
#include <vector>

#include "data_dir.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/text/text.hpp"

namespace vcp::node {

namespace {

constexpr std::size_t kMaxMarkBytes = 64 << 10;
constexpr std::string_view kCardPrefix = "card ";

std::string text_or_empty(const std::filesystem::path& file) {
  return read_text_file(file, kMaxMarkBytes).value_or("");
}

std::string machine_id() { return first_line("/etc/machine-id").value_or(""); }
std::string machine_line() { return "machine " + hash_of_machine_id() + "\n"; }
std::string host_line() { return "host " + default_node_id() + "\n"; }

/// Returns a line for each permanent address of a network card. Unlike serial numbers, these can be
/// read by every user, and a cloned virtual machine gets new ones.
std::vector<std::string> card_lines() {
  // Under Windows, Linux gets a new address at every boot.
  if (text_or_empty("/proc/sys/kernel/osrelease").contains("microsoft")) return {};
  std::vector<std::string> lines;
  std::error_code ignored;
  for (const auto& card : std::filesystem::directory_iterator("/sys/class/net", ignored)) {
    const bool is_permanent = std::filesystem::exists(card.path() / "device", ignored) &&
                              text_or_empty(card.path() / "addr_assign_type") == "0\n";
    const std::string address = text_or_empty(card.path() / "address");
    if (is_permanent && address.contains(':')) lines.push_back(std::string(kCardPrefix) + address);
  }
  return lines;
}

/// Returns whether the mark has one of this machine's cards, or nothing if either has no cards.
std::optional<bool> shares_a_card(const std::string& mark) {
  const std::vector<std::string> cards = card_lines();
  if (cards.empty() || !mark.contains(kCardPrefix)) return std::nullopt;
  return std::ranges::any_of(cards, [&](const std::string& card) { return mark.contains(card); });
}

}  // namespace

std::string hash_of_machine_id() { return sha256("vcp-node " + machine_id()).hex(); }

bool has_machine_id() { return !machine_id().empty(); }

std::string mark_of_this_machine() { return machine_line() + host_line() + mark_of_cards(); }

std::string mark_of_cards() {
  std::string mark;
  for (const std::string& line : card_lines()) mark += line;
  return mark;
}

bool names_only_other_cards(const std::filesystem::path& file) {
  return !shares_a_card(text_or_empty(file)).value_or(true);
}

bool is_marked_by_another_machine(const std::filesystem::path& folder) {
  const std::string mark = text_or_empty(folder / kMachineMarkFile);
  if (mark.empty()) return false;
  if (!mark.contains(machine_line())) return true;
  return !shares_a_card(mark).value_or(mark.contains(host_line()));
}

}  // namespace vcp::node
