// SPDX-License-Identifier: Apache-2.0
#include "changed_key.hpp"

#include <cstddef>

#include "vcp/log/checkpoint.hpp"
#include "vcp/terminal/terminal.hpp"

namespace vcp::cli {

std::optional<UnknownSigner> find_unknown_signer(std::string_view checkpoint,
                                                 std::span<const log::VerifierKey> keys) {
  constexpr std::size_t kMaxShownBytes = 200;
  const Result<log::Note> note = log::parse_note(checkpoint);
  if (!note) return std::nullopt;
  const Result<log::Checkpoint> claimed = log::parse_checkpoint(note->text);
  if (!claimed) return std::nullopt;
  bool is_another_log = true;
  for (const log::VerifierKey& key : keys) {
    if (key.name == claimed->origin) is_another_log = false;
    for (const log::Note::Signature& signature : note->signatures) {
      if (signature.name == key.name && signature.key_id == key.id()) return std::nullopt;
    }
  }
  return UnknownSigner{
      .log_name = terminal::strip_controls(claimed->origin.substr(0, kMaxShownBytes)),
      .is_another_log = is_another_log};
}

std::string explain_signer(const UnknownSigner& signer) {
  const std::string cause =
      signer.is_another_log
          ? ". It names another log, " + signer.log_name +
                ". A coordinator begins a new log with a new key after a restore or lost commits"
          : ". It names the same log, " + signer.log_name +
                ". The operator may have rotated its key";
  return cause +
         ", but an impostor would look the same. Ask the operator what happened, and get the key "
         "over a channel that you trust, not from this server. Saved receipts need the key of "
         "their time, so keep the old one too";
}

}  // namespace vcp::cli
