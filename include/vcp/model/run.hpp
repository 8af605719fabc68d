// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "vcp/base/boxed.hpp"
#include "vcp/base/description.hpp"
#include "vcp/base/hash.hpp"
#include "vcp/base/ids.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/result.hpp"
#include "vcp/model/payload.hpp"

/// A run is a function from RunInputs to RunResult. The lease, the features that a node needs, the
/// reuse key, the receipt, the replay and the comparison of results are all derived from the
/// descriptions in this file.
///
/// Each structure is described by a static function `for_each_member(visit, records...)`, which
/// calls `visit(field, member...)` with that member of every record. Pass one record to read or
/// fill it, two to copy or compare them, or none to list the fields at compile time.
///
/// To add an input, declare it as a type that can be empty, describe it last with a `feature` and a
/// `version`, list the feature in kFeatures, and set it in TaskSpec::run_inputs.
namespace vcp::model {

inline constexpr std::string_view kFilesFeature = "files";
inline constexpr std::string_view kProvedCallsFeature = "proved_calls";
inline constexpr std::string_view kMatrixProductFeature = "matrix_product";
inline constexpr std::string_view kCheckpointsFeature = "checkpoints";
inline constexpr std::string_view kLargeModulesFeature = "large_modules";
inline constexpr std::string_view kResumeFeature = "resume";

/// The features that nodes of this release declare. Nodes of release 0.1.0 declare none.
inline constexpr auto kFeatures = std::to_array<std::string_view>(
    {kFilesFeature, "output_files", "seed", kProvedCallsFeature, "segments", kMatrixProductFeature,
     "scratch", "dev_null", kCheckpointsFeature, kLargeModulesFeature, "success_codes",
     "running_clock", kResumeFeature, "random_from"});

/// How an input enters the reuse key.
enum class InKey : std::uint8_t {
  appended,        ///< If set, it follows the record. Tasks that do not use it keep their keys.
  record,          ///< It is in the record that release 0.2.0 hashed, whose layout is frozen.
  prevents_reuse,  ///< Tasks that use it are never reused.
};

/// The specification of one member of a run.
struct RunField {
  json::Name name = "";  ///< Its name in receipts and leases. If empty, it is in neither.
  /// The receipt version that introduced it. After version 1, an empty member is omitted.
  std::uint8_t version = 1;
  std::string_view if_empty = {};  ///< The JSON that a receipt holds in place of an empty value.
  bool is_secret = false;          ///< The receipt of a private call omits it.

  // Only for inputs.
  std::string_view feature = {};  ///< The feature that a node needs if the member is set.
  InKey key = InKey::appended;
  std::string_view help = {};  ///< Its text in the schema of a lease.

  // Only for results.
  std::string_view label = {};  ///< Its name in a message about differing results.
  bool is_compared = true;      ///< Runs that differ in this member disagree.
};

/// Identifies bytes, or a list of files, by their hash.
struct HashedContent {
  Digest sha256;
  std::uint64_t size = 0;

  /// Compares only the hashes, which cover the size.
  friend bool operator==(const HashedContent& a, const HashedContent& b) {
    return a.sha256 == b.sha256;
  }
};

template <class Visitor>
void describe(Visitor& visit, Is<HashedContent> auto& r) {
  visit(r.sha256, {.name = "sha256", .required = true});
  visit(r.size, {.name = "size", .required = true});
}

[[nodiscard]] HashedContent hashed(const Payload& payload);
[[nodiscard]] HashedContent hashed(const TaskFiles& files);

/// The limits that decide how a run ends. The time limit is not one of them: a timeout depends on
/// the node, so it is retried and never becomes a result.
struct RunLimits {
  std::uint64_t gas = 0;
  std::uint32_t memory_mb = 0;
  std::uint64_t output_bytes = 0;
  std::optional<std::uint64_t> files_bytes = {};    ///< Size limit for /out. Unset disables /out.
  std::optional<std::uint64_t> scratch_bytes = {};  ///< If unset, only /out is writable.
  std::optional<std::uint64_t> dev_null = {};       ///< 1 if /dev/null exists, and otherwise unset.
  std::optional<std::uint64_t> checkpoint_interval = {};  ///< In gas. Unset without checkpoints.

  static constexpr void for_each_member(auto&& visit, auto&... r) {
    visit({.name = "gas", .key = InKey::record}, r.gas...);
    visit({.name = "memory_mb", .key = InKey::record}, r.memory_mb...);
    visit({.name = "output_bytes", .key = InKey::record}, r.output_bytes...);
    visit({.name = "files_bytes", .version = 2, .feature = "output_files", .key = InKey::record},
          r.files_bytes...);
    visit({.name = "scratch_bytes", .version = 4, .feature = "scratch"}, r.scratch_bytes...);
    visit({.name = "dev_null", .version = 5, .feature = "dev_null"}, r.dev_null...);
    visit({.name = "checkpoint_interval", .version = 6, .feature = kCheckpointsFeature},
          r.checkpoint_interval...);
  }

  friend bool operator==(const RunLimits&, const RunLimits&) = default;
};

template <class Visitor>
void describe(Visitor& visit, Is<RunLimits> auto& r) {
  const auto visit_limit = [&visit](const RunField& field, auto& limit) {
    visit(limit, {.name = field.name, .required = field.version == 1});
  };
  RunLimits::for_each_member(visit_limit, r);
}

using Pairs = std::vector<std::pair<std::string, std::string>>;

/// The exit codes besides 0 with which a program succeeds, in ascending order.
using SuccessCodes = BoxedDefault<std::vector<std::uint32_t>>;

inline constexpr std::uint32_t kMaxSuccessCode = 255;

/// The inputs that leases and receipts state by value. `Held<T>` is `T` or a reference to it.
template <template <class> class Held>
struct BasicRunParameters {
  Digest module_id;
  Held<std::string> function;  ///< If empty, the ABI's entry point is called.
  Held<std::string> args;      ///< A JSON array, exactly as submitted, or empty.
  Held<std::vector<std::string>> argv;
  Held<Pairs> env;  ///< Sorted.
  RunLimits limits;
  std::uint32_t size = 1;             ///< The number of ranks.
  std::optional<std::uint64_t> seed;  ///< If unset, the task's id is used.
  /// Set only for a segment: the initial value of the program's clock. A segment writes under
  /// /state instead of /out, and may modify the files that it receives there.
  std::optional<std::uint64_t> clock_ns;
  Held<SuccessCodes> success_codes;
  bool running_clock = false;
  std::optional<TaskId> random_from = {};  ///< Set only for a repair without a seed.

  static constexpr void for_each_member(auto&& visit, auto&... r) {
    visit({.name = "module_id", .key = InKey::record}, r.module_id...);
    visit({.name = "function", .if_empty = "null", .key = InKey::record}, r.function...);
    // A receipt holds the array as a string, because canonical JSON cannot represent all numbers.
    visit({.name = "args", .if_empty = R"("[]")", .is_secret = true, .key = InKey::record},
          r.args...);
    visit({.name = "argv", .key = InKey::record}, r.argv...);
    visit({.name = "env", .if_empty = "{}", .key = InKey::record}, r.env...);
    visit({.name = "limits"}, r.limits...);
    visit({.name = "size", .key = InKey::record}, r.size...);
    visit({.name = "seed",
           .version = 2,
           .feature = "seed",
           .key = InKey::record,
           .help = "The seed for the program's random numbers. If absent, use the task's id."},
          r.seed...);
    visit({.name = "clock_ns",
           .version = 2,
           .feature = "segments",
           .key = InKey::prevents_reuse,
           .help = "Only for a segment of a run: the initial value of the program's clock. The "
                   "program may write under `/state` instead of `/out`, and finds the previous "
                   "segment's files there."},
          r.clock_ns...);
    visit({.name = "success_codes",
           .version = 7,
           .feature = "success_codes",
           .help =
               "Report `ok`, with the exact `exit_code`, if the program exits with one of these."},
          r.success_codes...);
    visit({.name = "running_clock",
           .version = 7,
           .feature = "running_clock",
           .help = "The program's clock advances with gas, and its start follows from the seed."},
          r.running_clock...);
    visit({.name = "random_from",
           .version = 9,
           .feature = "random_from",
           .help = "Derive the program's random numbers from this id instead of the task's own."},
          r.random_from...);
  }
};

/// Everything that determines a result: the parameters, and the content that the program reads.
template <class Parameters, class Input, class Files>
struct BasicRunInputs : Parameters {
  Input input;
  Files files;

  static constexpr void for_each_member(auto&& visit, auto&... r) {
    visit({.name = "input", .is_secret = true, .key = InKey::record}, r.input...);
    visit({.name = "files", .version = 2, .feature = kFilesFeature, .key = InKey::record},
          r.files...);
    Parameters::for_each_member(visit, r...);
  }
};

template <class T>
using ConstReference = const T&;

using RunParameters = BasicRunParameters<std::type_identity_t>;

/// The inputs of a run as a receipt states them.
using RunInputs = BasicRunInputs<RunParameters, HashedContent, std::optional<HashedContent>>;

/// The inputs of a task, without copying or hashing anything. The TaskSpec must outlive the view.
using RunInputsView = BasicRunInputs<BasicRunParameters<ConstReference>, const Payload&,
                                     const BoxedOptional<TaskFiles>&>;

/// Works like `for_each_member`, but visits each limit instead of `limits` as a whole.
template <class Record>
void for_each_leaf(auto&& visit, const Record& record, const auto&... others) {
  const auto flatten = [&visit]<class T>(const RunField& field, const T& member, auto&... same) {
    if constexpr (Is<T, RunLimits>) {
      RunLimits::for_each_member(visit, member, same...);
    } else {
      visit(field, member, same...);
    }
  };
  Record::for_each_member(flatten, record, others...);
}

/// Everything that a run produces as a function of its inputs.
struct RunResult {
  HashedContent output;
  std::optional<HashedContent> output_files;  ///< Set if the task keeps files, even zero files.
  std::int32_t exit_code = 0;
  std::uint64_t gas_used = 0;
  std::uint64_t clock_ns = 0;  ///< For a segment: the final value of the program's clock.

  static constexpr void for_each_member(auto&& visit, auto&... r) {
    visit({.name = "output", .label = "output"}, r.output...);
    visit({.name = "output_files", .version = 2, .label = "files"}, r.output_files...);
    visit({.name = "exit_code", .label = "exit code"}, r.exit_code...);
    // Gas is comparable only under the same rules, and reveals much about private inputs.
    visit({.name = "gas_used", .is_secret = true, .is_compared = false}, r.gas_used...);
    // The receipt of the next segment states this value as an input.
    visit({.label = "clock"}, r.clock_ns...);
  }
};

/// Returns whether two runs agree in every member that is compared.
[[nodiscard]] bool agree(const RunResult& a, const RunResult& b);

/// A run as its receipt states it.
struct RecordedRun {
  RunInputs inputs;
  RunResult result;
};

/// Reads a run from a receipt. Fails with `invalid` if a member is missing, as for a private call.
[[nodiscard]] Result<RecordedRun> read_run(json::Value receipt);

}  // namespace vcp::model
