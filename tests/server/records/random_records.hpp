// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <bit>
#include <concepts>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "records/record_members.hpp"
#include "vcp/base/random.hpp"

namespace vcp::server {

/// Makes records whose every stored field is random, and often at an end of its range.
class RandomRecords {
 public:
  explicit RandomRecords(std::uint64_t seed) : random_(seed) {}

  /// A record that can be read back: what its parts say of one another holds.
  template <class Record>
  Record make() {
    Record record;
    fill(record);
    mend(record);
    return record;
  }

  // As visitor of a description.
  template <class... Members>
  void operator()(Members&... members) {
    (fill(members), ...);
  }
  template <class Member>
  void operator()(Member& member, const FieldSpec& about) {
    if (about.stored) fill(member);
  }
  template <class Part>
  void operator()(Part& part, const Flat& /*about*/) {
    fill(part);
  }

 private:
  bool coin() { return random_.below(2) == 1; }

  void fill(bool& value) { value = coin(); }
  void fill(double& value) { value = random_.uniform() * 1e6 - 1e3; }
  void fill(std::int32_t& value) {
    value = std::bit_cast<std::int32_t>(static_cast<std::uint32_t>(random_.next()));
  }
  /// Of every length in bits.
  template <std::unsigned_integral T>
  void fill(T& value) {
    value = static_cast<T>(random_.next() >> (64 - 8 * sizeof value)) >>
            random_.below(8 * sizeof value);
  }
  void fill(Time& time) { time = Time(Duration(static_cast<std::int64_t>(random_.next() >> 20))); }
  void fill(std::string& text) {
    text.resize(random_.below(5) == 0 ? random_.below(300) : random_.below(12));
    random_.fill(std::as_writable_bytes(std::span(text)));
  }
  void fill(NodeId& id) { fill(id.value); }
  void fill(Digest& digest) { random_.fill(std::as_writable_bytes(std::span(digest.bytes))); }
  template <class Tag>
  void fill(Uuid<Tag>& id) {
    random_.fill(std::as_writable_bytes(std::span(id.bytes)));
  }
  template <Enumeration E>
  void fill(E& value) {
    const std::uint64_t most = greatest<E>();
    value = static_cast<E>(most == UINT64_MAX ? random_.next() : random_.below(most + 1));
  }
  template <class T>
  void fill(std::optional<T>& value) {
    if (coin()) fill(value.emplace());
  }
  template <class T>
  void fill(BoxedOptional<T>& value) {
    std::optional<T> made;
    fill(made);
    value = std::move(made);
  }
  template <class T>
  void fill(BoxedDefault<T>& value) {
    std::optional<T> made;
    fill(made);
    value = std::move(made).value_or(T{});
  }
  template <class T>
  void fill(std::shared_ptr<const T>& value) {
    if (!coin()) return;
    auto made = std::make_shared<T>();
    fill(*made);
    value = std::move(made);
  }
  template <class A, class B>
  void fill(std::pair<A, B>& value) {
    fill(value.first);
    fill(value.second);
  }
  template <class... Ts>
  void fill(std::variant<Ts...>& value) {
    std::uint64_t left = random_.below(sizeof...(Ts));
    ((left-- == 0 ? fill(value.template emplace<Ts>()) : void()), ...);
  }
  template <class T>
  void fill(std::vector<T>& values) {
    values.resize(random_.below(4));
    for (T& value : values) fill(value);
  }
  template <class K, class V, class C>
  void fill(std::map<K, V, C>& values) {
    for (std::uint64_t i = random_.below(4); i > 0; --i) {
      std::pair<K, V> value;
      fill(value);
      values.insert(std::move(value));
    }
  }
  template <Described T>
  void fill(T& record) {
    describe(*this, record);
  }

  template <class Record>
  void mend(Record& /*any values will do*/) {}
  void mend(model::Task& task);
  void mend(model::Set& set);
  void mend(FlJob& job);

  SeededRandom random_;
};

/// Has every file be part of a content that is there.
inline model::TaskFiles mended(model::TaskFiles files) {
  files.contents.emplace_back();
  const auto most = static_cast<std::uint32_t>(files.contents.size());
  for (model::TaskFile& file : files.list) file.content %= most;
  return files;
}

inline void RandomRecords::mend(model::Task& task) {
  auto spec = std::make_shared<model::TaskSpec>();
  fill(*spec);
  spec->requirements.min_nodes |= 1;
  model::Verification& asked = spec->verification;
  if (asked.proof) {
    asked.mode = model::VerificationMode::proof;
  } else if (asked.mode == model::VerificationMode::proof) {
    asked.mode = model::VerificationMode::none;
  }
  if (spec->training) {
    model::Training training = *spec->training;
    training.model.content = sha256(training.model.bytes);
    spec->training = std::move(training);
  }
  if (spec->files) spec->files = mended(*spec->files);
  const std::uint32_t ranks = spec->requirements.min_nodes;
  task.spec = std::move(spec);
  for (model::Lease& lease : task.leases) lease.rank %= ranks;
  for (model::NodeResult& answer : task.node_results) {
    answer.lease.rank %= ranks;
    model::TaskResult result = answer.result ? *answer.result : model::TaskResult();
    if (result.written) {
      result.written = model::WrittenFiles{.files = mended(result.written->files),
                                           .sha256 = result.written->sha256};
    }
    answer.result = std::make_shared<const model::TaskResult>(std::move(result));
  }
}

inline void RandomRecords::mend(model::Set& set) {
  set.completed %= 1'000;
  set.failed %= 1'000;
  set.cancelled %= 1'000;
  set.submitted = set.ended() + set.submitted % 1'000;
  set.spec.tasks = set.submitted + set.spec.tasks % 1'000;
}

inline void RandomRecords::mend(FlJob& job) {
  job.terms.strategy.name = "fedavgm";
  if (!job.terms.keep_best) job.choice.reset();
  job.models.push_back({.round = job.round, .file = {}});
}

}  // namespace vcp::server
