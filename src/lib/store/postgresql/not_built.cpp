// SPDX-License-Identifier: Apache-2.0
// A stub of SharedStore for builds without libpq. Opening it always fails.
#include "health.hpp"
#include "postgresql/election/boot_clock.hpp"
#include "replica.hpp"
#include "vcp/base/check.hpp"
#include "vcp/store/shared.hpp"

namespace vcp::store {

Result<> SharedStore::check_built() {
  return fail(Code::invalid, "this program was built without PostgreSQL (VCP_WITH_POSTGRESQL=OFF)");
}

Result<std::unique_ptr<SharedStore>> SharedStore::open(Options, Random&, const std::stop_token&) {
  return std::unexpected(check_built().error());
}

Result<SharedStore::Summary> SharedStore::inspect(const std::string&, const std::stop_token&) {
  return std::unexpected(check_built().error());
}

Result<> SharedStore::check_url(const std::string&) { return check_built(); }

SharedStore::~SharedStore() = default;

const Backend& SharedStore::copy() const { VCP_UNREACHABLE("no SharedStore exists"); }

Result<> SharedStore::depose(std::string_view) { VCP_UNREACHABLE("no SharedStore exists"); }

std::uint64_t SharedStore::position() const { VCP_UNREACHABLE("no SharedStore exists"); }

std::optional<Error> SharedStore::outage() const { VCP_UNREACHABLE("no SharedStore exists"); }

std::string SharedStore::leader() const { VCP_UNREACHABLE("no SharedStore exists"); }

Result<std::unique_ptr<SharedStore::Leadership>> SharedStore::stand_by(const std::string&,
                                                                       const std::stop_token&) {
  VCP_UNREACHABLE("no SharedStore exists");
}

}  // namespace vcp::store
