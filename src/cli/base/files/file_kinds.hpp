// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/exit.hpp"
#include "vcp/base/result.hpp"

// The circuit and proof commands take several files, in a different order than snarkjs does.
// Recognising the files by their content lets vcp report a mix-up before it does any damage.

namespace vcp::cli {

enum class FileKind : std::uint8_t {
  unknown,  ///< not recognised; for an argument, any file is accepted
  r1cs,
  ptau,
  zkey,
  wtns,
  secret_witness,  ///< a witness of gnark that has more than its public values
  wasm,
  verification_key,
  manifest,
  proof,
  proof_record,  ///< the output of `vcp proofs get`
  public_signals,
  batch,
  inputs,  ///< any other JSON object
  salt,    ///< inputs with a salt, or the opening of a commitment
  number,  ///< one large number, which may be a salt, a commitment or a short journal
};

/// Returns whether the argument names a regular file, rather than "-", a pipe or a device.
[[nodiscard]] bool is_regular_argument(const std::string& path);

/// Returns whether the argument names a regular file with binary WebAssembly.
[[nodiscard]] bool is_module_file(const std::string& path);

/// Returns the text without leading and trailing white space.
[[nodiscard]] std::string_view trim_whitespace(std::string_view text);

/// Returns whether the text consists only of a number that is a valid salt.
[[nodiscard]] bool is_bare_salt(std::string_view text);

/// Returns whether the contents of a key file name the program of a zkVM.
[[nodiscard]] bool is_zkvm_program(std::string_view key);

struct FileArgument {
  std::string_view role;  ///< the argument's name in the help, such as "ZKEY" or "--ptau"
  std::string path;       ///< empty if it was not given
  FileKind kind;          ///< the kind of file that the command reads or writes there
};

/// The file arguments of one command. Only regular files are inspected, so pipes are not consumed.
struct FileArguments {
  std::vector<FileArgument> inputs = {};
  std::vector<FileArgument> outputs = {};

  /// Fails if an input is clearly of the wrong kind. The error says what each file actually is.
  [[nodiscard]] Result<> check_inputs() const;

  /// Fails if an output would overwrite an input, another output, or a file of a different kind
  /// that is hard to recreate.
  [[nodiscard]] Result<> check_outputs() const;

  /// Runs the command unless check_outputs() fails. On any failure, reports mixed-up inputs instead
  /// if check_inputs() finds them.
  [[nodiscard]] Result<Exit> run(const std::function<Result<Exit>()>& command) const;
};

}  // namespace vcp::cli
