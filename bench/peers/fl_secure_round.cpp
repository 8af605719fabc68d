// SPDX-License-Identifier: Apache-2.0
// The coordinator's side of fl_secure.py: checks and relays the messages of a secure round, and
// closes it. Prints the processor seconds and the peak memory in KiB.
//
//   fl_secure_round FOLDER MODEL_DIGEST
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <string>

#include "state/training/transcript.hpp"
#include "vcp/model/protocol/member_reader.hpp"

namespace {

using namespace vcp;

template <class Record>
Record parse(const std::string& text) {
  json::Document document;
  return protocol::read_message<Record>(document.parse(text).value(), protocol::Strictness::lenient)
      .value();
}

Result<> play_round(const std::filesystem::path& folder, const Digest& model) {
  server::FlJob job;
  std::getline(std::ifstream(folder / "charter"), job.secure.emplace().charter);
  job.terms = parse<server::FlTerms>(job.secure->charter);
  job.round = 1;
  job.models.push_back({.round = 1, .file = {.digest = model, .size = 0}});

  server::SecureTranscript transcript;
  std::ifstream messages(folder / "messages");
  for (std::string line; std::getline(messages, line);) {
    const auto message = parse<server::SecureMessage>(line);
    job.secure->step = message.step;
    if (!transcript.awaits(job, message.client)) continue;
    (void)transcript.needed_by(job, message.client);
    VCP_TRY(transcript.check(job, message));
    transcript.add(message);
  }

  fl::Round round;
  round.strategy = job.terms.strategy;
  round.model = folder / "model";
  round.next_model = folder / "next";
  round.unmasking = transcript.unmasking(job, nullptr);
  for (const auto& [client, message] : transcript.of(server::SecureStep::upload)) {
    round.updates.push_back({.client_id = client, .file = folder / (client + ".upload")});
  }
  SystemRandom random;
  VCP_TRY(fl::close_round(round, random, fl::serial()));
  return {};
}

/// Reads the peak from /proc, because getrusage includes that of the parent process.
std::string peak_kib() {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != "VmHWM:") continue;
  status >> word;
  return word;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) return EXIT_FAILURE;
  const std::clock_t start = std::clock();
  if (const Result<> played = play_round(argv[1], Digest::parse(argv[2]).value()); !played) {
    std::fprintf(stderr, "%s\n", played.error().message.c_str());
    return EXIT_FAILURE;
  }
  const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  std::printf("%.6f %s\n", seconds, peak_kib().c_str());
}
