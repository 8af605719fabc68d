// SPDX-License-Identifier: Apache-2.0
#include "coordinator.hpp"
#include "lib/store/backend_kinds.hpp"
#include "server.hpp"

namespace vcp::store {
namespace {

/// The records of a coordinator that remains the leader for this object's lifetime.
class Leading final : public Backend {
 public:
  Leading() : coordinator_(PostgresServer::get().new_schema()) { coordinator_.lead(); }

  Result<> commit(const Batch& batch) override { return coordinator_.records().commit(batch); }
  [[nodiscard]] Result<std::optional<std::string>> get(Table table,
                                                       std::string_view key) const override {
    return coordinator_.records().get(table, key);
  }
  [[nodiscard]] Result<> scan(
      Table table, std::string_view first, std::string_view last, Order order,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    return coordinator_.records().scan(table, first, last, order, visit);
  }

 private:
  mutable SharingCoordinator coordinator_;
};

}  // namespace

std::vector<Kind> backend_kinds() {
  return {{"PostgreSql", [](const auto&) { return std::make_unique<Leading>(); }}};
}

}  // namespace vcp::store
