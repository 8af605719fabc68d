// SPDX-License-Identifier: Apache-2.0
// Tests how a stretch begins and ends, and the state file between two stretches.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "forged_state.hpp"
#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"
#include "state/state_file.hpp"
#include "vcp/base/text/released_words.hpp"

namespace vcp::wasm {
namespace {

using testing::HasSubstr;

/// Grows its memory and erases its data. Then it reads input, the clock and random bytes in each
/// of 200 rounds, and prints and logs them.
std::string chatty_command() {
  std::string wat = command(R"((local $round i32)
    (drop (memory.grow (i32.const 3)))
    (i64.store (i32.const 9000) (i64.const 0))
    (loop $again
      (i32.store (i32.const 16) (i32.const 100))
      (i32.store (i32.const 20) (i32.const 1))
      (drop (call $fd_read (i32.const 0) (i32.const 16) (i32.const 1) (i32.const 24)))
      (drop (call $fd_write (i32.const 2) (i32.const 16) (i32.const 1) (i32.const 24)))
      (drop (call $clock_time_get (i32.const 1) (i64.const 0) (i32.const 200)))
      (call $put (i64.load (i32.const 200)))
      (drop (call $random_get (i32.mul (local.get $round) (i32.const 1100)) (i32.const 3)))
      (call $put (i64.load (i32.mul (i32.shr_u (local.get $round) (i32.const 1)) (i32.const 1100))))
      (call $put (i64.load (i32.const 9000)))
      (local.set $round (i32.add (local.get $round) (i32.const 1)))
      (br_if $again (i32.lt_u (local.get $round) (i32.const 200)))))");
  return wat.insert(wat.size() - 1, R"((data (i32.const 9000) "erased"))");
}

std::string bytes_of(const ByteSource& source) {
  std::string bytes(source.size, '\0');
  EXPECT_TRUE(read_exactly(source, 0, bytes));
  return bytes;
}

class Stretches : public DataDirectory {
 public:
  Stretches() { stretch = {.interval_gas = 2'000, .storage = outside}; }

  [[nodiscard]] Outcome execute() const {
    Invocation whole = plain;
    whole.stretch = stretch;
    return engine().execute(*load_pausable(wat), whole);
  }

  /// Runs to the first checkpoint that reaches `gas`, and makes the next stretch start there.
  Outcome advance_to(std::uint64_t gas) {
    stretch.until_gas = gas;
    Outcome outcome = execute();
    stretch.until_gas = UINT64_MAX;
    if (outcome.state) stretch.from = {*outcome.state, outcome.checkpoints.back().hash};
    return outcome;
  }

  void expect_refusal(std::string_view words, bool blames_state = true) const {
    const Outcome outcome = execute();
    EXPECT_EQ(outcome.status, RunStatus::node_error);
    EXPECT_THAT(outcome.detail, HasSubstr(std::string(words)));
    EXPECT_EQ(has_cause(outcome.status, outcome.detail, FailureCause::unusable_state), blames_state)
        << outcome.detail;
  }

  std::string wat = chatty_command();
  const std::string input = std::string(100, 'a') + std::string(100, 'b');
  Invocation plain{.input = input};
  Stretch stretch;
};

TEST_F(Stretches, AddUpToTheUninterruptedRunAndPassTheSameCheckpoints) {
  const Outcome expected = run(wat, plain);
  const Outcome whole = execute();
  ASSERT_EQ(expected.status, RunStatus::ok) << expected.detail;
  EXPECT_EQ(whole.output, expected.output);
  EXPECT_FALSE(whole.state);
  ASSERT_GT(whole.checkpoints.size(), 5U);

  std::vector<Checkpoint> passed;
  std::string log;
  Outcome part;
  do {
    part = advance_to(part.gas_used + 3'000);
    passed.insert(passed.end(), part.checkpoints.begin(), part.checkpoints.end());
    log += part.log;
    if (part.state) {
      EXPECT_EQ(check_state(*part.state).value(), passed.back());
    }
  } while (part.status == RunStatus::paused);
  EXPECT_EQ(part.status, RunStatus::ok) << part.detail;
  EXPECT_EQ(passed, whole.checkpoints);
  EXPECT_EQ(part.output, expected.output);
  EXPECT_EQ(part.gas_used, expected.gas_used);
  EXPECT_EQ(part.clock_ns, expected.clock_ns);
  EXPECT_EQ(log, expected.log);
}

TEST_F(Stretches, GoBackToTheNewestCheckpointWhenHandedOver) {
  const Outcome expected = advance_to(4'000);
  stretch.from.reset();
  std::stop_source source;
  stretch.hand_over = source.get_token();
  plain.on_log = [&, size = std::size_t{0}](std::string_view text) mutable {
    size += text.size();
    if (size == expected.log.size() + 2) source.request_stop();
  };
  const Outcome outcome = execute();
  ASSERT_EQ(outcome.status, RunStatus::paused);
  EXPECT_EQ(outcome.checkpoints, expected.checkpoints);
  EXPECT_EQ(outcome.gas_used, expected.gas_used);
  EXPECT_EQ(outcome.log, expected.log);
  EXPECT_EQ(bytes_of(outcome.state.value()), bytes_of(expected.state.value()));
  EXPECT_EQ(execute().status, RunStatus::cancelled);  // It has passed no checkpoint.
}

TEST_F(Stretches, EndAsPausedAtTheDeadlineOnlyAfterACheckpoint) {
  wat = command("(loop $again (br $again))");
  plain.limits = {.gas = UINT64_MAX, .time = std::chrono::milliseconds(100)};
  stretch.interval_gas = UINT64_MAX;
  EXPECT_EQ(execute().status, RunStatus::timeout);
  std::stop_source source;
  stretch.hand_over = source.get_token();
  stretch.pauses_at_once = true;
  source.request_stop();
  plain.limits.time = std::chrono::seconds(60);
  EXPECT_EQ(execute().checkpoints.size(), 1U);

  stretch = {.interval_gas = 1'000, .storage = outside};
  plain.limits.time = std::chrono::milliseconds(500);
  const Outcome outcome = execute();
  ASSERT_EQ(outcome.status, RunStatus::paused);
  EXPECT_EQ(check_state(outcome.state.value()).value(), outcome.checkpoints.back());
}

TEST_F(Stretches, LeaveNoStateWhenCancelled) {
  std::stop_source source;
  plain.stop = source.get_token();
  stretch.on_checkpoint = [&source](const Checkpoint&) { source.request_stop(); };
  const Outcome outcome = execute();
  EXPECT_EQ(outcome.status, RunStatus::cancelled);
  EXPECT_FALSE(outcome.state);
}

TEST_F(Stretches, StayWithinTheDiskSpaceThatTheyAreGiven) {
  int grants = 0;
  stretch.make_room = [&grants](std::uint64_t bytes) { return bytes > 0 && grants-- > 0; };
  EXPECT_EQ(execute().status, RunStatus::handed_back);
  grants = 2;
  const Outcome outcome = execute();
  ASSERT_EQ(outcome.checkpoints.size(), 2U);
  EXPECT_EQ(check_state(outcome.state.value()).value(), outcome.checkpoints.back());
  stretch.storage = outside / "missing";
  expect_refusal("cannot store the program's state", false);
}

TEST_F(Stretches, RememberThatMemoryWasRefused) {
  wat = command(R"((local $i i32) (drop (memory.grow (i32.const 60000)))
    (loop $again (br_if $again (i32.ne (local.tee $i (i32.add (local.get $i) (i32.const 1)))
                                       (i32.const 1000))))
    unreachable)");
  ASSERT_EQ(advance_to(2'000).status, RunStatus::paused);
  EXPECT_EQ(execute().status, RunStatus::out_of_memory);
}

TEST_F(Stretches, RefuseTheStateOfAnotherRunByName) {
  ASSERT_EQ(advance_to(4'000).status, RunStatus::paused);
  plain.limits.output_bytes = 1;
  EXPECT_EQ(execute().status, RunStatus::output_too_large);
  plain.limits.gas = 100;
  expect_refusal("cannot continue from the state: it is beyond the gas limit");
  plain.argv = {"other"};
  expect_refusal(
      ": it belongs to a run with other arguments, environment, input, files, seed, memory or "
      "scratch space");
  stretch.module = sha256("other");
  expect_refusal(": it belongs to another module");
  stretch.from.value().hash = {};
  expect_refusal(": the state does not have the expected hash");
}

TEST_F(Stretches, ContinueOnlyInTheSameEnvironment) {
  plain.env = {{"AB", "C"}};
  ASSERT_EQ(advance_to(4'000).status, RunStatus::paused);
  EXPECT_EQ(execute().status, RunStatus::ok);
  for (const auto& [name, value] : {std::pair{"AB", "D"}, {"AD", "C"}, {"A", "BC"}}) {
    plain.env = {{name, value}};
    expect_refusal(": it belongs to a run with other arguments, environment");
  }
}

TEST_F(Stretches, NoticeEveryChangeToAStateFile) {
  const Outcome outcome = advance_to(2'000);
  const std::string bytes = bytes_of(outcome.state.value());
  for (std::size_t at = 0; at < bytes.size(); at += at < 400 ? 1 : 4'999) {
    std::string changed = bytes;
    changed[at] ^= 1;
    const Result<Checkpoint> checked = check_state(state_in_memory(changed));
    EXPECT_TRUE(!checked || checked->hash != outcome.checkpoints.back().hash) << at;
    EXPECT_FALSE(check_state(state_in_memory(std::string_view(bytes).substr(0, at)))) << at;
  }
  EXPECT_FALSE(check_state(state_in_memory(bytes + '\0')));
  const std::string damaged = bytes.substr(0, bytes.size() - 1) + '\0';
  stretch.from.value().file = state_in_memory(damaged);
  expect_refusal(": the state is damaged at byte ");
}

// Released nodes write the words in these tests too.
TEST_F(Stretches, BlameTheStateForAMalformedFile) {
  const ByteSource real = advance_to(2'000).state.value();
  const std::string bytes = bytes_of(real);
  const std::size_t index_bytes = encode_index(ForgedState(real).index).size();
  const auto check = [&](const std::string& file, std::string_view words) {
    stretch.from = {state_in_memory(file), sha256(file.substr(0, index_bytes))};
    expect_refusal(words);
  };
  check('x' + bytes, ": the file is not a state");
  check(bytes.substr(0, 20), ": the state is cut short");
  check(bytes + 'x', ": the state has " + std::to_string(bytes.size() + 1) + " bytes, but");
  check(bytes.substr(0, 16) + '\x09' + bytes.substr(17), ": the state has format 9 and rules");
  check(bytes.substr(0, 18) + std::string(bytes.size(), '\0'), ": the state's index is malformed");
}

TEST_F(Stretches, BlameTheStateForImpossibleContents) {
  const ForgedState real(advance_to(2'000).state.value());
  ForgedState state = real;
  const auto check = [&](std::string_view words) {
    stretch.from = state.encode();
    expect_refusal(words);
    state = real;
  };
  const std::string& machine = real.get(machine_part);
  state.set(machine_part, machine + 'x');
  check(": the state does not fit the module: bytes follow");
  state.set(machine_part, '\x09' + machine.substr(1));
  check(": the state's frames have version 9 instead");
  state.set(machine_part, machine.substr(0, 8) + std::string(8, '\0') + machine.substr(16));
  check(": the state's gas count of 0 is not");
  state.set(host_part, "x");
  check(": the state's files or descriptors are malformed");
  state.set(memory_part, "x");
  check(": its memory has a size that the program's cannot have");
  state.index.parts[host_part].size = kMaxHostStateBytes + 1;
  check(": a part of the state exceeds its limit");
  ++state.index.gas;
  check(": it has two different counts of gas");
}

TEST_F(Stretches, DoNotBlameTheStateForAnErrorOfTheDisk) {
  advance_to(2'000);
  stretch.from.value().file.read = [](std::uint64_t, std::span<char>) -> Result<std::size_t> {
    return fail(Code::io, "cannot read a file: Input/output error");
  };
  expect_refusal("cannot continue from the state: ", false);
}

TEST_F(Stretches, KeepTheOutputOfAFailureOnlyIfAsked) {
  const std::string whole = execute().output;
  plain.limits.output_bytes = 1'001;
  EXPECT_EQ(execute().output, "");
  plain.keeps_partial = true;
  EXPECT_EQ(execute().status, RunStatus::output_too_large);
  EXPECT_EQ(execute().output, whole.substr(0, 1'001));
}

TEST_F(Stretches, RefuseWhatNoStateCanHold) {
  plain.directories = {{"/data", data}};
  EXPECT_THAT(execute().detail, HasSubstr("shared directories"));
  plain.directories.clear();
  plain.stretch = stretch;
  EXPECT_THAT(run(wat, plain).detail, HasSubstr("pausable"));
  plain.function = "f";
  EXPECT_THAT(run(R"((module (func (export "f"))))", plain).detail, HasSubstr("WASI command"));
}

}  // namespace
}  // namespace vcp::wasm
