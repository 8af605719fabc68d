// SPDX-License-Identifier: Apache-2.0
#include "file_kinds.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/output/warning.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/wasm2r1cs/opening.hpp"
#include "vcp/zk/files.hpp"

namespace vcp::cli {

namespace {

namespace fs = std::filesystem;

/// Larger files are recognised only by their first bytes.
constexpr std::size_t kMaxParsedBytes = std::size_t{16} << 20;

struct KindInfo {
  FileKind kind;
  std::string_view name;
  std::string_view magic = {};
  bool is_precious = false;  ///< Only a file of the same kind may replace it.
};

constexpr std::array kFileKinds{
    KindInfo{FileKind::unknown, "another kind of file"},
    KindInfo{FileKind::r1cs, "a circuit's constraints (.r1cs)", "r1cs", true},
    KindInfo{FileKind::ptau, "powers of tau (.ptau)", "ptau", true},
    KindInfo{FileKind::zkey, "a proving key (.zkey)", "zkey", true},
    KindInfo{FileKind::wtns, "a witness (.wtns)", "wtns"},
    KindInfo{FileKind::secret_witness, "a gnark witness with secret values"},
    KindInfo{FileKind::wasm, "WebAssembly (.wasm)", std::string_view("\0asm", 4), true},
    KindInfo{FileKind::verification_key, "a verification key", {}, true},
    KindInfo{FileKind::manifest, "a circuit's manifest", {}, true},
    KindInfo{FileKind::proof, "a proof"},
    KindInfo{FileKind::proof_record, "the server's whole record of a proof"},
    KindInfo{FileKind::public_signals, "a list of public signals"},
    KindInfo{FileKind::batch, "a batch of proofs"},
    KindInfo{FileKind::inputs, "a JSON object of input signals"},
    KindInfo{FileKind::salt, "a file with a salt", {}, true},
    KindInfo{FileKind::number, "a single large number", {}, true},
};

const KindInfo& kind_info(FileKind kind) {
  return *std::ranges::find(kFileKinds, kind, &KindInfo::kind);
}

bool is_missing_argument(const std::string& path) {
  std::error_code error;
  return !path.empty() && path != "-" && !fs::exists(path, error) && !error;
}

bool has_program_id(const json::Value& value) {
  return value.find("image_id") || value.find("program_vkey");
}

FileKind kind_of_json(const json::Value& value) {
  if (value.is(json::Kind::array)) {
    const bool has_objects = value.size() > 0 && (*value.begin()).value.is(json::Kind::object);
    return has_objects ? FileKind::batch : FileKind::public_signals;
  }
  const auto has = [&value](std::string_view name) { return value.find(name).has_value(); };
  if (has("IC") || has("gamma_abc") || has_program_id(value) || (has("format") && has("key"))) {
    return FileKind::verification_key;
  }
  if (has("pi_a") || (has("proof") && has("inputs") && has("scheme"))) return FileKind::proof;
  if (has("proof_id") && has("proof")) return FileKind::proof_record;
  if (has("proofs")) return FileKind::batch;
  if (has("r1cs") && has("module")) return FileKind::manifest;
  if (has("salt")) return FileKind::salt;
  return value.is(json::Kind::object) ? FileKind::inputs : FileKind::unknown;
}

FileKind kind_of_file(const std::string& path) {
  if (!is_regular_argument(path)) return FileKind::unknown;
  const auto file = MappedFile::open(path);
  if (!file) return FileKind::unknown;
  const std::string_view bytes = file->bytes();
  for (const KindInfo& info : kFileKinds) {
    if (!info.magic.empty() && bytes.starts_with(info.magic)) return info.kind;
  }
  if (bytes.empty() || bytes.size() > kMaxParsedBytes) return FileKind::unknown;
  if (zk::is_secret_witness(bytes)) return FileKind::secret_witness;
  std::string converted;
  const std::string_view text = as_utf8(bytes, converted);
  if (is_bare_salt(text)) return FileKind::number;
  json::Document document;
  if (const auto value = document.parse(text)) return kind_of_json(*value);
  // The keys of gnark and arkworks have no magic number.
  const auto verifiers = zk::ReceiptVerifiers::make();
  const bool is_key = verifiers && zk::circuit_body(bytes, *verifiers);
  return is_key ? FileKind::verification_key : FileKind::unknown;
}

/// Returns whether a verification key has a form that releases up to 0.5.0 do not recognise: that
/// of ZoKrates, hexadecimal, base64, or with commitments. Scripts may rely on replacing such a
/// file.
bool is_key_of_newer_form(const std::string& path) {
  const auto file = MappedFile::open(path);
  if (!file) return false;
  std::string converted;
  json::Document document;
  if (const auto value = document.parse(as_utf8(file->bytes(), converted))) {
    return value->find("gamma_abc").has_value();
  }
  if (is_utf8(file->bytes())) return true;
  const auto verifiers = zk::ReceiptVerifiers::make().value();
  const auto body = zk::circuit_body(file->bytes(), verifiers);
  if (!body) return false;
  return zk::read_circuit(document.parse(*body).value(), verifiers).value().commitments() > 0;
}

/// Returns whether a file of kind `found` may be valid for an argument of kind `wanted`.
bool is_compatible(FileKind found, FileKind wanted) {
  if (found == wanted || found == FileKind::unknown || wanted == FileKind::unknown) return true;
  // An unrecognised JSON object may be a journal or a damaged key; let its parser report that.
  if (found == FileKind::inputs) return kind_info(wanted).magic.empty();
  // Signals can have any name, so any JSON object may be a circuit's inputs.
  return wanted == FileKind::inputs && kind_info(found).magic.empty() &&
         found != FileKind::public_signals;
}

/// Returns the start of a message, such as "a.zkey, given as WTNS,".
std::string given_as(const FileArgument& file) {
  return file.path + ", given as " + std::string(file.role) + ",";
}

std::string describe_kind(const FileArgument& file, FileKind kind) {
  return given_as(file) + " is " + std::string(kind_info(kind).name);
}

/// Describes the argument that names the kind of file that `input` needs, or returns "".
std::string find_swapped(const FileArguments& files, const FileArgument& input) {
  for (const auto* list : {&files.inputs, &files.outputs}) {
    for (const FileArgument& other : *list) {
      const FileKind found = kind_of_file(other.path);
      const bool is_match =
          found == input.kind || (found == FileKind::salt && input.kind == FileKind::inputs);
      if (is_match && found != FileKind::unknown) return describe_kind(other, found);
    }
  }
  return {};
}

/// Returns whether two paths name the same regular file, or will once it is written.
bool is_same_file(const std::string& a, const std::string& b) {
  std::error_code ignored;
  if (is_regular_argument(a) && is_regular_argument(b)) return fs::equivalent(a, b, ignored);
  const auto resolved = [&ignored](const std::string& path) {
    return fs::weakly_canonical(fs::absolute(path, ignored), ignored);
  };
  return is_missing_argument(a) && is_missing_argument(b) && resolved(a) == resolved(b);
}

}  // namespace

bool is_regular_argument(const std::string& path) {
  std::error_code ignored;
  return path != "-" && fs::is_regular_file(path, ignored);
}

bool is_module_file(const std::string& path) {
  if (!is_regular_argument(path)) return false;
  const auto file = MappedFile::open(path);
  return file && file->bytes().starts_with(kind_info(FileKind::wasm).magic);
}

std::string_view trim_whitespace(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text = text.substr(0, text.find_last_not_of(kBlanks) + 1);
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

bool is_bare_salt(std::string_view text) {
  return wasm2r1cs::read_salt(trim_whitespace(text)).has_value();
}

bool is_zkvm_program(std::string_view key) {
  std::string converted;
  json::Document document;
  const auto value = document.parse(as_utf8(key, converted));
  return value && has_program_id(*value);
}

Result<> FileArguments::check_inputs() const {
  for (const FileArgument& input : inputs) {
    const FileKind found = kind_of_file(input.path);
    const bool is_wrong = !is_compatible(found, input.kind);
    if (!is_wrong && !is_missing_argument(input.path)) continue;
    const std::string swapped = find_swapped(*this, input);
    if (!is_wrong && swapped.empty()) continue;
    std::string message = given_as(input) + " does not exist";
    if (is_wrong) {
      message = describe_kind(input, found) + ", not " + std::string(kind_info(input.kind).name);
    }
    if (found == FileKind::proof_record) {
      message += ": vcp proofs get TASK --proof FILE --public FILE writes its two parts";
    } else if (found == FileKind::secret_witness) {
      message += ": give others only the result of witness.Public()";
    } else if (!swapped.empty()) {
      message += "; " + swapped + ". Are the files swapped?";
    }
    return fail(Code::invalid, std::move(message));
  }
  return {};
}

Result<> FileArguments::check_outputs() const {
  std::vector<FileArgument> taken = inputs;
  std::erase_if(taken, [](const FileArgument& input) { return !is_regular_argument(input.path); });
  for (const FileArgument& output : outputs) {
    for (const FileArgument& other : taken) {
      if (!is_same_file(output.path, other.path)) continue;
      return fail(Code::invalid, given_as(output) + " is the same file as " +
                                     std::string(other.role) + ", and would overwrite it");
    }
    const FileKind found = kind_of_file(output.path);
    const bool is_same_kind =
        found == output.kind || (found == FileKind::number && output.kind == FileKind::salt);
    if (!is_same_kind && found == FileKind::verification_key && is_key_of_newer_form(output.path)) {
      print_warning(describe_kind(output, found) + ", which this command overwrites");
    } else if (!is_same_kind && kind_info(found).is_precious) {
      return fail(Code::invalid, describe_kind(output, found) + " and would be overwritten with " +
                                     std::string(kind_info(output.kind).name) +
                                     ": name another file, or remove this one first");
    }
    taken.push_back(output);
  }
  return {};
}

Result<Exit> FileArguments::run(const std::function<Result<Exit>()>& command) const {
  const Result<> safe = check_outputs();
  Result<Exit> done = safe ? command() : std::unexpected(safe.error());
  if (done) return done;
  const Result<> in_order = check_inputs();
  return in_order ? std::move(done) : std::unexpected(in_order.error());
}

}  // namespace vcp::cli
