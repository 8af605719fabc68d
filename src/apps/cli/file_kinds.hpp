// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.hpp"
#include "vcp/base/result.hpp"

// The commands for circuits and proofs take several files, and snarkjs takes them in other orders.
// This recognises such files by their content, to name a mix-up and to keep it from doing damage.

namespace vcp::cli {

enum class FileKind : std::uint8_t {
  unknown,  ///< as the kind of an argument: any file will do
  r1cs,
  ptau,
  zkey,
  wtns,
  wasm,
  verification_key,
  manifest,
  proof,
  proof_record,  ///< what `vcp proofs get` prints
  public_signals,
  batch,
  inputs,  ///< any other JSON object
  salt,    ///< inputs with a salt, the opening of a commitment, or the number alone
};

/// Whether the argument names a regular file, and not "-", a pipe or a device.
[[nodiscard]] bool is_regular_argument(const std::string& path);

/// Returns the text without the white space at its ends.
[[nodiscard]] std::string_view without_blanks(std::string_view text);

/// Whether the text is nothing but a number that could be a salt.
[[nodiscard]] bool is_bare_salt(std::string_view text);

struct FileArgument {
  std::string_view role;  ///< as the command's help calls it, such as "ZKEY" or "--ptau"
  std::string path;       ///< empty if it was not given
  FileKind kind;          ///< what the command reads or writes there
};

/// The files of one command. Only regular files are looked at, so no pipe loses any bytes.
struct FileArguments {
  std::vector<FileArgument> inputs = {};
  std::vector<FileArgument> outputs = {};

  /// Fails, saying which file is what, if an input is evidently of another kind.
  [[nodiscard]] Result<> check_inputs() const;

  /// Fails if an output would replace an input, another output, or a file of another kind that is
  /// hard to make again.
  [[nodiscard]] Result<> check_outputs() const;

  /// Runs the command unless check_outputs() fails. If either fails and the inputs are mixed up,
  /// the error says that instead.
  [[nodiscard]] Result<Exit> run(const std::function<Result<Exit>()>& command) const;
};

}  // namespace vcp::cli
