// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "database.hpp"
#include "postgresql/database_error.hpp"
#include "sim/link.hpp"
#include "vcp/base/try.hpp"
#include "vcp/store/content.hpp"

namespace vcp::sim {

/// A coordinator's access to the content in the shared database. Each call succeeds or fails at
/// once.
class ContentLink final : public store::ContentOrigin {
 public:
  /// `works` is asked before each call. As with PostgreSQL, it must refuse a former leader, which
  /// would otherwise remove content that only its successor knows to be in use.
  ContentLink(Database& database, Random& random, const LinkWeather& weather,
              std::function<bool()> works)
      : content_(database.content()),
        random_(random),
        weather_(weather),
        works_(std::move(works)) {}

  [[nodiscard]] std::string name() const override { return "the database"; }

  [[nodiscard]] Result<> put(const Digest& digest, const File& file) override {
    VCP_TRY(connect());
    if (random_.uniform() < kUploadRisk * weather_.lost) return store::standby_did_not_confirm();
    VCP_TRY_ASSIGN(const std::uint64_t size, file.size());
    VCP_TRY_ASSIGN(content_[digest], file.read_at(0, size));
    return {};
  }

  [[nodiscard]] Result<> get(const Digest& digest, const Sink& sink) override {
    VCP_TRY(connect());
    if (!content_.contains(digest)) return fail(Code::not_found, "no such content");
    return sink(content_.at(digest));
  }

  [[nodiscard]] Result<> remove(const Digest& digest) override {
    VCP_TRY(connect());
    content_.erase(digest);
    return {};
  }

  [[nodiscard]] Result<> for_each(const std::function<void(const Digest&)>& visit) override {
    VCP_TRY(connect());
    for (const auto& [digest, bytes] : content_) visit(digest);
    return {};
  }

 private:
  /// An upload fails this many times as often as a transaction is lost.
  static constexpr double kUploadRisk = 5;

  [[nodiscard]] Result<> connect() const {
    if (works_()) return {};
    return store::database_error("no answer in time");
  }

  Database::Content& content_;
  Random& random_;
  const LinkWeather& weather_;
  const std::function<bool()> works_;
};

}  // namespace vcp::sim
