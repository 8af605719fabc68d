// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "sim/promises/promises.hpp"
#include "sim/schedule.hpp"
#include "sim/watcher.hpp"
#include "vcp/base/bucket.hpp"

namespace vcp::sim {

/// A bucket with faults, which also checks what the coordinators do to it. It goes away, fills up,
/// loses responses, and carries out requests long after their senders have given up or died.
class ObjectStore final : public Bucket, public Watcher {
 public:
  static constexpr std::string_view kMesh = "mesh";
  static constexpr Duration kDeleteAfter{2'000};

  ObjectStore(Schedule& schedule, Random& random, Promises& promises);

  void calm_down() { is_calm_ = true; }

  /// Returns content that the durable records name, or have released and not yet buried.
  [[nodiscard]] Result<std::string> read(const Digest& digest) const;

  /// Returns the number of objects that have neither a record nor a tombstone.
  [[nodiscard]] std::size_t orphans() const;

  [[nodiscard]] std::string name() const override { return "s3://simulated"; }
  [[nodiscard]] Result<> put(std::string_view key, const ByteSource& bytes) override;
  [[nodiscard]] Result<> get(std::string_view key, const Sink& sink) override;
  [[nodiscard]] Result<> remove(std::string_view key) override;
  [[nodiscard]] Result<> list(std::string_view start, const Visit& visit) override;
  [[nodiscard]] Result<> discard_unfinished(Time /*begun_before*/) override { return connect(); }
  [[nodiscard]] Result<std::string> signed_url(std::string_view key,
                                               std::chrono::seconds /*lifetime*/) override {
    return origin().append("/").append(key);
  }
  [[nodiscard]] std::string origin() const override { return "https://bucket.example"; }
  void close() override {}

  void stored(const store::Batch& batch, const Durable& durable) override;
  void started(server::Assembly& /*parts*/) override {}
  void look(server::Assembly& /*parts*/, bool /*disk_failed*/) override {}

 private:
  void plan_fault();
  [[nodiscard]] Result<> connect();
  [[nodiscard]] Result<> change(const std::function<void()>& effect, Path if_late);
  void erase(const std::string& key);

  Schedule& schedule_;
  Random& random_;
  Promises& promises_;

  std::map<std::string, std::string, std::less<>> objects_;
  std::map<Digest, std::string> recorded_;  // the keys that the durable records name
  std::set<std::string> buried_;            // the keys that have ever had a durable tombstone
  Time away_until_;
  Time full_until_;
  bool has_rival_ = false;
  bool is_calm_ = false;
};

}  // namespace vcp::sim
