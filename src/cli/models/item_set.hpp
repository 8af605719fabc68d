// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/responses.hpp"
#include "api/session.hpp"
#include "inputs.hpp"
#include "preparation.hpp"
#include "vcp/base/result.hpp"

namespace vcp::cli {

/// Runs a model on items, as a set. The session, the model and the items must outlive it.
class ItemSet {
 public:
  ItemSet(Session& session, const PreparedModel& model, ModelItems& items)
      : session_(session), model_(model), items_(items) {}

  /// Submits an ordinary task for each item, and returns the set's id. With `has_placeholders`,
  /// they are filled in as in a sweep.
  [[nodiscard]] Result<std::string> submit_singly(bool has_placeholders);

  /// Submits batches of up to `per_task` items, or as many as suit the model and the mesh, and
  /// returns the set's id. An item that cannot be read gets its `error`, and is left out.
  [[nodiscard]] Result<std::string> submit_batches(std::optional<std::uint32_t> per_task);

  /// Waits for a set of batches, and runs the items of those that fail singly, in further sets.
  /// `way_back` is as for wait_for_set_end().
  [[nodiscard]] Result<SetInfo> wait_for_batches(const std::string& set,
                                                 const std::string& way_back);

 private:
  enum class Form : std::uint8_t { single, filled_in, batch };

  /// The items of one task.
  struct Span {
    std::size_t first = 0;
    std::size_t count = 0;
  };

  bool mark_unsendable(std::uint64_t overhead);
  [[nodiscard]] std::size_t default_per_task();
  [[nodiscard]] Result<std::string> submit_spans(const Submission& pattern,
                                                 const std::vector<Span>& spans, Form form);
  [[nodiscard]] std::string batch_input(Span span, Submission& task);
  [[nodiscard]] std::string name_of(Span span) const;

  Session& session_;
  const PreparedModel& model_;
  ModelItems& items_;
};

}  // namespace vcp::cli
