// SPDX-License-Identifier: Apache-2.0
#include "site_catalog.hpp"

#include <algorithm>

#include "rewrite/placement/value_types.hpp"

namespace vcp::wasm {
namespace {

std::vector<FrameShape> frame_shapes(const PausePlan& plan, std::uint32_t index) {
  const DecodedFunction function = decode_function(plan.module, index);
  const std::vector<Site> sites = find_sites(plan, index, function).sites;
  std::vector<FrameShape> shapes;
  for (std::uint32_t number = 0; number < sites.size(); ++number) {
    const Site& site = sites[number];
    if (site.kind == SiteKind::passage) continue;
    std::vector<ValueType> values;
    values.reserve(site.locals.size() + site.operands.size());
    for (const LiveLocal& local : site.locals) values.push_back(local_type(function, local.index));
    values.insert(values.end(), site.operands.begin(), site.operands.end());
    shapes.push_back({.kind = site.kind,
                      .offset = site.offset,
                      .function = index,
                      .number = number,
                      .saved = word_types(values),
                      .results = site.results,
                      .has_handlers = site.has_handlers});
  }
  return shapes;
}

}  // namespace

WordTypes word_types(std::span<const ValueType> values) {
  WordTypes words;
  for (const ValueType type : values) {
    const bool is_vector = type == ValueType::v128;
    words.insert(words.end(), is_vector ? 2 : 1, is_vector ? ValueType::i64 : type);
  }
  return words;
}

const FrameShape* SiteCatalog::find(std::uint64_t offset) {
  const std::vector<Reader>& bodies = plan_.module.bodies;
  const auto after = std::ranges::upper_bound(bodies, offset, {}, &Reader::offset);
  if (after == bodies.begin()) return nullptr;
  const auto function = static_cast<std::uint32_t>(plan_.module.imported_functions) +
                        static_cast<std::uint32_t>(after - bodies.begin() - 1);
  if (!plan_.may_pause[function]) return nullptr;
  std::vector<FrameShape>& shapes = by_function_[function];
  if (shapes.empty()) shapes = frame_shapes(plan_, function);
  const auto found = std::ranges::lower_bound(shapes, offset, {}, &FrameShape::offset);
  return found != shapes.end() && found->offset == offset ? &*found : nullptr;
}

}  // namespace vcp::wasm
