// SPDX-License-Identifier: Apache-2.0
#include "leave.hpp"

#include <unistd.h>

#include <chrono>
#include <iostream>
#include <thread>

#include "identity.hpp"
#include "installation.hpp"
#include "membership.hpp"
#include "program/data_dir.hpp"
#include "service.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::node {

namespace {

/// A node whose token is revoked notices that by its next heartbeat, and then stops by itself.
constexpr std::chrono::seconds kMaxTimeToStop{60};
constexpr std::chrono::milliseconds kStopCheckInterval{100};

Result<Installation> find_installation(const std::string& data_dir) {
  Installation system = Installation::of_system();
  const bool has_system = data_dir.empty() && system.exists();
  if (has_system && ::geteuid() == 0) return system;
  VCP_TRY_ASSIGN(Installation own, Installation::of_user(data_dir));
  if (own.exists()) return own;
  if (has_system) {
    return fail(Code::forbidden,
                "the node is a system service; run `" + system.command("leave") + "`");
  }
  return fail(Code::not_found,
              "no node that joined by invitation is installed in " + own.folder().string() +
                  ". Run the command as the user who joined, with the same --data-dir");
}

Result<> wait_until_stopped(const Installation& installation) {
  if (!is_locked(installation.data_dir())) return {};
  std::cout << "Waiting for the node to stop." << std::endl;
  const auto deadline = std::chrono::steady_clock::now() + kMaxTimeToStop;
  while (is_locked(installation.data_dir())) {
    if (std::chrono::steady_clock::now() >= deadline) {
      return fail(Code::timed_out, "the node is still running. Stop it, and run the command again");
    }
    std::this_thread::sleep_for(kStopCheckInterval);
  }
  return {};
}

/// Takes the node out of its mesh, and returns a sentence about the outcome.
Result<std::string> tell_coordinator(const Installation& installation, const Service& service) {
  VCP_TRY_ASSIGN(const Settings settings, installation.read_settings());
  VCP_TRY_ASSIGN(const Identity identity, Identity::open(installation.folder()));
  if (identity.token().empty()) return "The machine had not finished joining.";
  VCP_TRY_ASSIGN(const std::string name, identity.name("", settings.node_id));
  VCP_TRY_ASSIGN(const auto membership, Membership::open(settings));
  VCP_TRY_ASSIGN(const bool is_member, membership->accepts(identity.token()));
  if (!is_member) return "The node " + name + " was no longer in " + settings.coordinator + ".";
  // Stopping first lets the running tasks finish.
  if (service.is_installed()) VCP_TRY(service.stop());
  VCP_TRY_ASSIGN(const auto departure, membership->leave(name, identity.token()));
  std::string left = "The node " + name + " has left " + settings.coordinator + ".";
  if (departure.kept_because.empty()) return left;
  return left + " It stays listed as offline until the operator removes it, because " +
         plain_text(departure.kept_because) + ".";
}

}  // namespace

Result<> leave_mesh(const std::string& data_dir, bool force) {
  VCP_TRY_ASSIGN(const Installation installation, find_installation(data_dir));
  const Result<> own = installation.check_is_of_this_machine();
  if (!force) VCP_TRY(own);
  VCP_TRY_ASSIGN(const File claim, installation.claim());
  const Service service(installation);
  const Result<std::string> told =
      own ? tell_coordinator(installation, service)
          : Result<std::string>("The node is another machine's, so it stays in the mesh.");
  if (!told && !force) {
    return fail(told.error().code, told.error().message +
                                       ". Nothing was removed. Try again later, or add --force to "
                                       "remove the node from this machine only");
  }
  std::cout << told.value_or(
                   "The coordinator was not told, so ask its operator to remove the node.")
            << '\n';
  if (service.is_installed()) {
    VCP_TRY(service.stop());
    VCP_TRY(service.remove());
  }
  VCP_TRY(wait_until_stopped(installation));
  VCP_TRY(installation.remove());
  std::cout << "Its files have been removed from this machine.\n";
  return {};
}

}  // namespace vcp::node
