// SPDX-License-Identifier: Apache-2.0
#include "verify_key.hpp"

#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "api/print.hpp"
#include "base/files/file_kinds.hpp"
#include "base/json/text.hpp"
#include "vcp/base/random.hpp"
#include "vcp/base/system/cgroup.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/encoding.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::cli {

namespace {

struct VerifyKeyArguments {
  std::string r1cs;
  std::string zkey;
  std::string ptau;
  unsigned threads = usable_processors();
  bool json = false;
};

std::string key_report_json(const zk::KeyReport& report) {
  if (!report.flaw.empty()) return to_text({{"valid", false}, {"reason", report.flaw}}) + "\n";
  Json contributions = Json::array();
  for (const zk::CheckedContribution& each : report.contributions) {
    Json item{{"name", plain_text(each.name)}, {"hash", to_hex(each.hash)}};
    if (each.beacon) {
      item["beacon"] = to_hex(each.beacon->value);
      item["log_iterations"] = each.beacon->log_iterations;
    }
    contributions.push_back(std::move(item));
  }
  const Json hash = report.circuit_hash.empty() ? Json() : Json(to_hex(report.circuit_hash));
  return to_text({{"valid", true}, {"circuit_hash", hash}, {"contributions", contributions}}) +
         "\n";
}

std::string key_report_text(const zk::KeyReport& report) {
  if (!report.flaw.empty()) return "invalid: " + report.flaw + "\n";
  std::string text =
      "valid: the key follows from this circuit, these powers of tau and its contributions\n";
  text += "circuit hash: ";
  text += report.circuit_hash.empty() ? "not compared, because that needs larger powers of tau"
                                      : to_hex(report.circuit_hash);
  std::size_t number = 0;
  for (const zk::CheckedContribution& each : report.contributions) {
    text += "\ncontribution " + std::to_string(++number) + ": " + to_hex(each.hash);
    if (each.beacon) {
      text += " (beacon " + to_hex(each.beacon->value) + ", hashed 2^" +
              std::to_string(each.beacon->log_iterations) + " times)";
    }
    if (!each.name.empty()) text += " \"" + plain_text(each.name) + "\"";
  }
  return text + "\n";
}

Result<Exit> verify_key_files(const VerifyKeyArguments& arguments) {
  VCP_TRY_ASSIGN(const auto r1cs, MappedFile::open(arguments.r1cs));
  VCP_TRY_ASSIGN(const auto zkey, MappedFile::open(arguments.zkey));
  VCP_TRY_ASSIGN(const auto ptau, MappedFile::open(arguments.ptau));
  const zk::KeyFiles files{.r1cs = r1cs.bytes(), .ptau = ptau.bytes(), .zkey = zkey.bytes()};
  SystemRandom random;
  VCP_TRY_ASSIGN(const auto report, zk::verify_key(files, arguments.threads, random));
  VCP_TRY(print(arguments.json ? key_report_json(report) : key_report_text(report)));
  if (!report.flaw.empty()) return Exit::failure;
  std::cerr
      << "vcp: note: this does not show who made the powers of tau or the contributions, that "
         "they discarded their secrets, or that the circuit is right. Names are not checked: "
         "compare the hashes with those that the contributors published\n";
  return Exit::success;
}

Result<Exit> run_verify_key(const VerifyKeyArguments& arguments) {
  const FileArguments files{.inputs = {{"R1CS", arguments.r1cs, FileKind::r1cs},
                                       {"ZKEY", arguments.zkey, FileKind::zkey},
                                       {"--ptau", arguments.ptau, FileKind::ptau}}};
  const auto verdict = files.run([&arguments] { return verify_key_files(arguments); });
  if (verdict) return *verdict;
  std::cerr << "vcp: " << verdict.error().message << '\n';
  return Exit::usage;
}

}  // namespace

void add_verify_key(CLI::App& circuits, Commands& commands) {
  auto arguments = std::make_shared<VerifyKeyArguments>();
  CLI::App* verb = circuits.add_subcommand(
      "verify-key",
      "Check a key against its circuit and powers of tau; exits with 0 if valid, 1 if invalid or "
      "unsafe, 2 if unreadable");
  verb->add_option("R1CS", arguments->r1cs, "the circuit, which you compiled yourself")->required();
  verb->add_option("ZKEY", arguments->zkey, "the proving key")->required();
  verb->add_option("--ptau", arguments->ptau,
                   "the key's powers of tau, from a source that you trust")
      ->type_name("FILE")
      ->required();
  verb->add_option("--threads", arguments->threads, "maximum number of threads")
      ->check(CLI::Range(1U, 1024U))
      ->capture_default_str();
  verb->add_flag("--json", arguments->json, "print JSON");
  commands.push_back(offline_command(verb, [arguments] { return run_verify_key(*arguments); }));
}

}  // namespace vcp::cli
