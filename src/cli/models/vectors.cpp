// SPDX-License-Identifier: Apache-2.0
#include "vectors.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

#include "base/files/output_file.hpp"
#include "base/output/warning.hpp"
#include "vcp/base/try.hpp"

namespace vcp::cli {

namespace {

static_assert(std::endian::native == std::endian::little);

void append_float(std::string& bytes, float value) {
  const auto bits = std::bit_cast<std::array<char, sizeof value>>(value);
  bytes.append(bits.data(), bits.size());
}

std::string npy_header(std::size_t rows, std::size_t columns) {
  constexpr std::size_t kHeaderBytes = 128;             // The data must begin at a multiple of 64.
  std::string header("\x93NUMPY\x01\x00\x76\x00", 10);  // version 1.0, and the length of the rest
  header += "{'descr': '<f4', 'fortran_order': False, 'shape': (" + std::to_string(rows) + ", " +
            std::to_string(columns) + "), }";
  header.resize(kHeaderBytes - 1, ' ');
  return header + '\n';
}

/// Returns whether an output is an embedding or a score of only the start of its text.
bool is_truncated(std::string_view output) {
  if (!output.contains(R"("truncated":true)")) return false;  // This is cheaper than parsing.
  json::Document document;
  const auto result = document.parse(output);
  return result && result->find("tokens") && (result->find("vector") || result->find("score"));
}

/// The embeddings of a set, as one array in NumPy's format.
class VectorArray {
 public:
  Result<> add(const SetItem& item) {
    const std::uint64_t row = item.task.set_index;
    count_ = std::max({count_, item.total, row + 1});
    if (!is_completed(item.task)) return {};
    const auto flaw = [row](const char* what) {
      return fail(Code::malformed, "the result of item " + std::to_string(row) + what);
    };
    json::Document document;
    const auto result = document.parse(item.output);
    const auto vector = result ? result->find("vector") : std::nullopt;
    if (!vector) return flaw(" has no vector");
    VCP_TRY_ASSIGN(rows_[row], packed_vector(*vector));
    if (rows_[row].size() != rows_.begin()->second.size()) return flaw(" has another length");
    return {};
  }

  [[nodiscard]] Result<> save(const std::string& path) const {
    if (rows_.empty()) return fail(Code::invalid, path + " is not written: no item has a result");
    const std::size_t columns = rows_.begin()->second.size() / sizeof(float);
    std::string missing;
    for (std::size_t i = 0; i < columns; ++i) {
      append_float(missing, std::numeric_limits<float>::quiet_NaN());
    }
    OutputFile file(path);
    VCP_TRY(file.write(npy_header(count_, columns)));
    for (std::uint64_t row = 0; row < count_; ++row) {
      const auto found = rows_.find(row);
      VCP_TRY(file.write(found == rows_.end() ? missing : found->second));
    }
    if (rows_.size() < count_)
      print_warning(path + " has a row of NaN for each item without a result");
    return file.finish();
  }

 private:
  std::map<std::uint64_t, std::string> rows_;
  std::uint64_t count_ = 0;
};

}  // namespace

Result<std::string> packed_vector(const json::Value& vector) {
  const auto flaw = [] { return fail(Code::malformed, "a result is not a vector of numbers"); };
  if (!vector.is(json::Kind::array) || vector.size() == 0) return flaw();
  std::string bytes;
  for (const json::Item& each : vector) {
    const std::optional<double> number = each.value.as_double();
    if (!number || std::abs(*number) > std::numeric_limits<float>::max()) return flaw();
    append_float(bytes, static_cast<float>(*number));
  }
  return bytes;
}

CLI::Option* declare_npy(CLI::App& app, std::string& npy) {
  return app.add_option("--npy", npy, "write embeddings to this file, as one array for NumPy")
      ->type_name("FILE");
}

Result<std::uint64_t> collect_with_vectors(Session& session, const std::string& set,
                                           const SetTarget& target, const std::string& npy) {
  VectorArray array;
  bool has_warned = false;
  const VisitItem add = [&](const SetItem& item) {
    if (is_truncated(item.output) && !std::exchange(has_warned, true)) {
      print_warning("the model read only the start of some long texts, first of " +
                    name_of_item(item.task.set_index, item.task.parameters));
    }
    return npy.empty() ? Result<>() : array.add(item);
  };
  if (npy.empty()) return collect(session, set, target, add);
  const bool is_only = target.folder.empty() && target.csv.empty();
  JobWatch job(session);
  VCP_TRY_ASSIGN(const std::uint64_t completed, is_only ? for_each_item(session, job, set, "", add)
                                                        : collect(session, set, target, add));
  if (is_only) VCP_TRY(job.finish(target.repair));
  VCP_TRY(array.save(npy));
  return completed;
}

}  // namespace vcp::cli
