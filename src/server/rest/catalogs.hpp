// SPDX-License-Identifier: Apache-2.0
// Code shared by the endpoints of catalogs, whose entries have an owner and are identified by
// digest.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "authorization.hpp"
#include "endpoint.hpp"
#include "pagination.hpp"
#include "responses.hpp"
#include "state/catalog.hpp"
#include "vcp/base/try.hpp"

namespace vcp::rest {

/// Returns the entry with this digest, or null if there is none that the caller may see.
template <class T>
[[nodiscard]] server::Catalog<T>::Ptr find_visible(const server::Catalog<T>& catalog,
                                                   const http::Principal& who,
                                                   const Digest& digest) {
  auto entry = catalog.find(who.owner, digest);
  if (!entry && who.role == http::Role::admin) entry = catalog.find(digest);
  return entry;
}

/// Declares the path parameter that `find_in_path` reads.
[[nodiscard]] constexpr Parameter<param::Id<Digest>> entry_id(std::string_view help) {
  return {"id", {.named_schema = "Digest"}, help};
}

/// Returns the entry whose digest is in the request path, if the caller may see it. `what`
/// names the kind of entry in the error message.
template <class T>
[[nodiscard]] Result<typename server::Catalog<T>::Ptr> find_in_path(
    const server::Catalog<T>& catalog, const http::Request& request, std::string_view what) {
  const auto digest = Digest::parse(request.param("id"));
  auto entry = digest ? find_visible(catalog, request.principal, *digest) : nullptr;
  if (!entry) return not_found(what);
  return entry;
}

/// Returns a page of the entries that the caller may see, each rendered by `render`.
template <class T>
[[nodiscard]] Async<Handled> list_catalog(State& api, const http::Request& request, Query query,
                                          const server::Catalog<T>& catalog,
                                          std::function<Result<std::string>(const T&)> render) {
  VCP_CO_TRY_ASSIGN(const auto asked, page_of(query));
  // A cursor is the owner and then the digest of the last entry on the previous page.
  std::optional<std::pair<std::string, Digest>> after;
  if (asked.cursor) {
    const std::string_view cursor = *asked.cursor;
    auto& [owner, digest] = after.emplace();
    if (cursor.size() < digest.bytes.size()) co_return bad_cursor();
    owner = cursor.substr(0, cursor.size() - digest.bytes.size());
    std::ranges::copy(cursor.substr(owner.size()), digest.bytes.begin());
  }

  const auto entries = catalog.list(visible_owner(request.principal), after, asked.limit + 1);
  VCP_CO_TRY(co_await api.coordinator.durable_now());

  Pager pager(asked.limit);
  for (const auto& entry : entries) {
    if (pager.end_if_full()) break;
    VCP_CO_TRY_ASSIGN(const std::string rendered, render(*entry));
    pager.add(rendered, entry->owner + std::string(entry->digest.view()));
  }
  co_return pager.response(request);
}

}  // namespace vcp::rest
