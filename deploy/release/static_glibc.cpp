// SPDX-License-Identifier: Apache-2.0
#include <nss.h>

#include <initializer_list>

namespace {

/// Restricts glibc to the name services that it contains. It would load any other service that
/// /etc/nsswitch.conf names from the system, and a static program crashes in a module that was
/// built for another glibc.
[[gnu::constructor]] void use_built_in_name_services() {
  ::__nss_configure_lookup("hosts", "files dns");
  for (const char* const database : {"group", "initgroups", "passwd", "services"}) {
    ::__nss_configure_lookup(database, "files");
  }
}

}  // namespace
