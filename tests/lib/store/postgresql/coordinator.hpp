// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "lib/store/directory.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {

/// One of the coordinators that share a database.
class SharingCoordinator {
 public:
  explicit SharingCoordinator(std::string database, std::uint64_t snapshot_after_bytes = 1 << 20)
      : options_{.database = std::move(database),
                 .directory = directory_.path(),
                 .check_note = [](std::string_view) { return Result<>(); },
                 .snapshot_after_bytes = snapshot_after_bytes} {
    start();
  }

  /// Simulates a new process that uses the same data.
  void start() {
    stop();
    auto opened = SharedStore::open(options_, random_);
    if (!opened) {
      ADD_FAILURE() << opened.error().message;
      return;
    }
    store_ = std::move(*opened);
  }

  void stop() {
    lead_.reset();
    store_.reset();
  }

  /// Waits until this coordinator is the leader.
  void lead() {
    auto lead = store_->stand_by("http://" + directory_.path().string(), {});
    ASSERT_TRUE(lead) << lead.error().message;
    lead_ = std::move(*lead);
  }

  void resign() { lead_.reset(); }

  [[nodiscard]] const std::filesystem::path& directory() const { return directory_.path(); }
  [[nodiscard]] SharedStore& store() { return *store_; }
  [[nodiscard]] SharedStore::Leadership& leads() { return *lead_; }
  [[nodiscard]] Backend& records() { return lead_->records(); }

  Result<> put(std::string_view key, std::string_view value) {
    Batch batch;
    batch.put(Table::active, key, value);
    return records().commit(batch);
  }
  [[nodiscard]] std::string get(std::string_view key) {
    return records().get(Table::active, key).value().value_or("nothing");
  }

 private:
  TemporaryDirectory directory_;
  SystemRandom random_;
  SharedStore::Options options_;
  std::unique_ptr<SharedStore> store_;
  std::unique_ptr<SharedStore::Leadership> lead_;
};

}  // namespace vcp::store
