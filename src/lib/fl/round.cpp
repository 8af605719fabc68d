// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/round.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "center.hpp"
#include "cohort.hpp"
#include "kernels.hpp"
#include "rule.hpp"
#include "secure/masked_mean.hpp"
#include "vcp/base/check.hpp"
#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

/// The state that a rule keeps between rounds. Its file has one flat F64 tensor per slot, with the
/// parameters in the same order as in the written model.
class ServerState {
 public:
  /// Opens the state for reading from `previous`, if given, and for writing to `next`.
  static Result<ServerState> open(const Layout& model, std::vector<Slot> slots,
                                  const std::optional<std::filesystem::path>& previous,
                                  const std::filesystem::path& next) {
    ServerState state(model, std::move(slots));
    if (state.slots_.empty()) return state;
    const Layout layout = state.layout(model.parameters());
    if (previous) {
      VCP_TRY_ASSIGN(ModelFile file, ModelFile::open(*previous, layout));
      state.previous_.emplace(std::move(file));
    }
    VCP_TRY_ASSIGN(NewModelFile file, NewModelFile::create(next, layout));
    state.next_.emplace(std::move(file));
    return state;
  }

  [[nodiscard]] bool empty() const { return slots_.empty(); }
  [[nodiscard]] std::size_t slots() const { return slots_.size(); }

  Result<> read(const Tile& tile, std::size_t slot, std::span<double> out) const {
    std::ranges::fill(out, slots_[slot].initial);
    if (!previous_) return {};
    return previous_->read(in_slot(tile, slot),
                           {reinterpret_cast<char*>(out.data()), out.size_bytes()});
  }

  Result<> write(const Tile& tile, std::size_t slot, std::span<const double> values) {
    return next_->write(in_slot(tile, slot),
                        {reinterpret_cast<const char*>(values.data()), values.size_bytes()});
  }

  Result<> commit() { return next_ ? next_->commit() : Result<>(); }

 private:
  ServerState(const Layout& model, std::vector<Slot> slots) : slots_(std::move(slots)) {
    VCP_CHECK(std::ranges::is_sorted(slots_, {}, &Slot::name));
    std::uint64_t first = 0;
    for (const Tensor& tensor : model.tensors) {
      firsts_.push_back(first);
      if (tensor.is_combined()) first += tensor.elements();
    }
  }

  [[nodiscard]] Layout layout(std::uint64_t parameters) const {
    std::vector<Tensor> tensors;
    for (const Slot& slot : slots_) {
      tensors.push_back(
          {.name = std::string(slot.name), .dtype = Dtype::f64, .shape = {parameters}});
    }
    return make_layout(std::move(tensors), {});
  }

  [[nodiscard]] Tile in_slot(const Tile& tile, std::size_t slot) const {
    return {slot, firsts_[tile.tensor] + tile.first, tile.count, tile.index};
  }

  std::vector<Slot> slots_;
  std::vector<std::uint64_t> firsts_;  // index of each model tensor's first parameter
  std::optional<ModelFile> previous_;
  std::optional<NewModelFile> next_;
};

/// Returns the scale of the noise in w̄. A smaller variance cannot be told from zero, and dividing
/// by its root would amplify the noise.
double variance_floor(const Round& round) {
  if (!round.privacy) return round.variance_floor;
  const PrivateRound& privacy = *round.privacy;
  return privacy.clip * privacy.sum_multiplier / static_cast<double>(privacy.cohort);
}

/// Returns a small number that stays positive when it is rounded to `dtype`.
double small_positive(Dtype dtype) {
  if (dtype == Dtype::f8_e4m3) return 0x1p-9;
  return dtype == Dtype::f8_e5m2 ? 0x1p-16 : 0x1p-24;
}

/// Raises noisy variances to `floor`. Without noise, only a stale or wrong Δ can overshoot zero,
/// and such a variance keeps its previous value.
void bound_variances(Dtype dtype, double floor, std::span<const double> w, std::span<double> next) {
  for (std::size_t i = 0; i < next.size(); ++i) {
    if (floor > 0) {
      next[i] = std::max({next[i], floor, small_positive(dtype)});
    } else if (next[i] < 0) {
      next[i] = std::max(w[i], small_positive(dtype));
    }
  }
}

/// Moves the model one step from w towards w̄, tile by tile.
class Stepper {
 public:
  Stepper(const CohortFiles& files, const Rule& rule, const Center& center, ServerState& state,
          NewModelFile& next, double floor)
      : files_(files),
        rule_(rule),
        center_(center),
        state_(state),
        next_(next),
        variance_floor_(floor) {}

  Result<> run(const ParallelFor& parallel) const {
    const std::vector<Tile> tiles = cut_into_tiles(files_.layout(), center_.tile_elements());
    return for_each_run(parallel, tiles, kMaxRuns,
                        [this](std::size_t, std::span<const Tile> mine) -> Result<> {
                          Buffers buffers;
                          for (const Tile& tile : mine) {
                            VCP_TRY(step(tile, buffers));
                          }
                          return {};
                        });
  }

 private:
  struct Buffers {
    Workspace workspace;
    std::vector<double> w;
    std::vector<double> next;
    std::vector<std::vector<double>> slots;
    std::string raw;
  };

  Result<> step(const Tile& tile, Buffers& buffers) const {
    buffers.w.resize(tile.count);
    buffers.next.resize(tile.count);
    VCP_TRY(files_.read_model(tile, buffers.w, buffers.workspace));
    VCP_TRY(center_.compute(tile, buffers.w, buffers.next, buffers.workspace));
    VCP_TRY(step_rule(tile, buffers));
    return write(tile, buffers);
  }

  Result<> step_rule(const Tile& tile, Buffers& buffers) const {
    buffers.slots.resize(state_.slots());
    std::vector<std::span<double>> slots;
    for (std::size_t i = 0; i < buffers.slots.size(); ++i) {
      buffers.slots[i].resize(tile.count);
      VCP_TRY(state_.read(tile, i, buffers.slots[i]));
      slots.emplace_back(buffers.slots[i]);
    }
    const Tensor& tensor = files_.layout().tensors[tile.tensor];
    if (tensor.role == Role::trained) rule_.step(buffers.w, buffers.next, slots);
    if (tensor.role == Role::variance) {
      bound_variances(tensor.dtype, variance_floor_, buffers.w, buffers.next);
    }
    for (std::size_t i = 0; i < slots.size(); ++i) {
      VCP_TRY(state_.write(tile, i, slots[i]));
    }
    return {};
  }

  Result<> write(const Tile& tile, Buffers& buffers) const {
    const Dtype dtype = files_.dtype(tile);
    buffers.raw.resize(tile.count * size_of(dtype));
    encode(dtype, buffers.next, buffers.raw.data());
    if (count_finite(dtype, buffers.raw.data(), tile.count) < tile.count) {
      return fail(Code::invalid, "the next model's tensor " +
                                     json::quote(files_.layout().tensors[tile.tensor].name) +
                                     " would not be finite");
    }
    return next_.write(tile, buffers.raw);
  }

  const CohortFiles& files_;
  const Rule& rule_;
  const Center& center_;
  ServerState& state_;
  NewModelFile& next_;
  double variance_floor_;
};

/// Copies the tensors that are not combined from the current model. The clients' values for them
/// are ignored under every rule, so they cost no privacy budget.
Result<> copy_unaveraged(const CohortFiles& files, NewModelFile& next) {
  constexpr std::size_t kPartElements = std::size_t{1} << 18;
  std::string bytes;
  for (const Tile& tile : cut_into_tiles(files.layout(), kPartElements, Part::copied)) {
    bytes.resize(tile.count * size_of(files.dtype(tile)));
    VCP_TRY(files.model().read(tile, bytes));
    VCP_TRY(next.write(tile, bytes));
  }
  return {};
}

Result<PrivateCenter> choose_center(const Round& round, const CohortFiles& files, const Rule& rule,
                                    Random& random, const ParallelFor& parallel) {
  if (round.unmasking) {
    VCP_TRY_ASSIGN(auto mean, MaskedMean::open(files.layout(), round.updates, *round.unmasking));
    const SecureTotals totals = mean->totals();
    return PrivateCenter{
        .center = std::move(mean), .next_clip = {}, .discarded = {}, .totals = totals};
  }
  if (round.privacy) return make_private_center(files, *round.privacy, random, parallel);
  VCP_TRY_ASSIGN(std::unique_ptr<Center> center, make_center(files, rule, parallel));
  return PrivateCenter{.center = std::move(center), .next_clip = {}, .discarded = {}};
}

/// Checks that the strategy supports stale updates and privacy, if the round uses them.
Result<> check_strategy(const Round& round) {
  const auto info = find_strategy(round.strategy.name);
  if (!info) return fail(Code::invalid, "there is no such strategy");
  const bool stale =
      std::ranges::any_of(round.updates, [](const Update& update) { return update.staleness > 0; });
  if (stale && !info->accepts_stale_updates) {
    return fail(Code::invalid,
                round.strategy.name + " does not accept updates based on earlier model versions");
  }
  if (round.unmasking && (round.privacy || info->needs_single_updates())) {
    return fail(Code::invalid, "masked updates can only be added up");
  }
  if (round.privacy && !info->allows_privacy) {
    return fail(Code::invalid, round.strategy.name + " cannot be combined with privacy");
  }
  return {};
}

}  // namespace

std::span<const std::string_view> names_of(Kind) {
  static constexpr std::array<std::string_view, 2> kNames{"weights", "delta"};
  return kNames;
}

Result<RoundOutcome> close_round(const Round& round, Random& random, const ParallelFor& parallel) {
  VCP_TRY(check_strategy(round));
  VCP_TRY_ASSIGN(const CohortFiles files,
                 round.unmasking ? CohortFiles::open_model(round.model, round.tensors)
                                 : CohortFiles::open(round.model, round.updates, round.tensors));
  const std::unique_ptr<Rule> rule = make_rule(round.strategy);
  VCP_TRY_ASSIGN(PrivateCenter center, choose_center(round, files, *rule, random, parallel));
  VCP_TRY_ASSIGN(ServerState state,
                 ServerState::open(files.layout(), rule->slots(), round.state, round.next_state));
  VCP_TRY_ASSIGN(NewModelFile next, NewModelFile::create(round.next_model, files.layout()));

  const Stepper stepper(files, *rule, *center.center, state, next, variance_floor(round));
  VCP_TRY(stepper.run(parallel));
  VCP_TRY(copy_unaveraged(files, next));
  VCP_TRY(state.commit());
  VCP_TRY(next.commit());
  return RoundOutcome{.has_state = !state.empty(),
                      .next_clip = center.next_clip,
                      .discarded = std::move(center.discarded),
                      .totals = std::move(center.totals)};
}

Result<Norms> update_norms(const std::filesystem::path& model, const Update& update,
                           const ParallelFor& parallel, const TensorRoles& roles) {
  VCP_TRY_ASSIGN(const CohortFiles files, CohortFiles::open(model, {update}, roles));
  VCP_TRY_ASSIGN(const std::vector<Norms> norms, measure_norms(files, parallel));
  return norms.front();
}

}  // namespace vcp::fl
