// SPDX-License-Identifier: Apache-2.0
#include "session.hpp"

#include <iostream>

#include "base/output/progress.hpp"

namespace vcp::cli {

void wait_when_unreachable(Session& session, std::string why,
                           std::optional<std::chrono::seconds> limit) {
  const auto report = [why = std::move(why)](const Error* error) {
    if (error == nullptr) {
      std::cerr << "vcp: the coordinator is back\n";
      return;
    }
    clear_line();
    std::cerr << "vcp: " << error->message << "; " << why << '\n';
  };
  session.wait_when_unreachable(report, limit);
}

}  // namespace vcp::cli
