// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "model_file.hpp"
#include "rule.hpp"
#include "vcp/fl/round.hpp"

namespace vcp::fl {

/// Per-thread buffers that are reused from one tile to the next.
struct Workspace {
  std::vector<char> raw;
  std::vector<double> row;
  std::vector<double> error;
  std::vector<double> rows;
};

/// The open files of a round, sorted by client id. Thread-safe.
class CohortFiles {
 public:
  struct Client {
    Update update;
    ModelFile file;
    std::optional<ModelFile> base;  ///< the client's starting model, if not the current one
  };

  [[nodiscard]] static Result<CohortFiles> open(const std::filesystem::path& model,
                                                std::vector<Update> updates,
                                                const TensorRoles& roles);

  /// Opens only the model, for a round whose updates are masked.
  [[nodiscard]] static Result<CohortFiles> open_model(const std::filesystem::path& model,
                                                      const TensorRoles& roles);

  /// Returns the layout of the next model. Tiles refer to tensors by their index in it.
  [[nodiscard]] const Layout& layout() const { return layout_; }
  [[nodiscard]] const ModelFile& model() const { return model_; }
  [[nodiscard]] const std::vector<Client>& clients() const { return clients_; }
  [[nodiscard]] Dtype dtype(const Tile& tile) const { return layout_.tensors[tile.tensor].dtype; }

  /// Reads the undecoded elements of `tile` into `workspace.raw` and returns a pointer to them.
  [[nodiscard]] Result<const char*> raw(const ModelFile& file, const Tile& tile,
                                        Workspace& workspace) const;

  /// Reads the current model's values w for `tile`.
  [[nodiscard]] Result<> read_model(const Tile& tile, std::span<double> out,
                                    Workspace& workspace) const;

  /// Reads a client's Δ or weights for `tile`. `w` holds the current model's values for the tile.
  [[nodiscard]] Result<> read_delta(const Client& client, const Tile& tile,
                                    std::span<const double> w, std::span<double> out,
                                    Workspace& workspace) const;
  [[nodiscard]] Result<> read_weights(const Client& client, const Tile& tile,
                                      std::span<const double> w, std::span<double> out,
                                      Workspace& workspace) const;

  /// Reads every client's weights for `tile` into `workspace.rows`.
  [[nodiscard]] Result<Rows> read_rows(const Tile& tile, std::span<const double> w,
                                       Workspace& workspace) const;

 private:
  CohortFiles(ModelFile model, Layout layout);

  [[nodiscard]] Result<> read(const ModelFile& file, const Tile& tile, std::span<double> out,
                              Workspace& workspace) const;

  ModelFile model_;
  Layout layout_;
  std::vector<Client> clients_;
};

/// Computes the norms of every client's Δ.
[[nodiscard]] Result<std::vector<Norms>> measure_norms(const CohortFiles& files,
                                                       const ParallelFor& parallel);

/// Computes the pairwise squared distances between the clients' models.
[[nodiscard]] Result<Distances> measure_distances(const CohortFiles& files,
                                                  const ParallelFor& parallel);

/// The tile size when only a few rows are in memory at once, chosen to fit in a per-core cache.
inline constexpr std::size_t kTileElements = 16'384;

/// Returns the tile size to use when every client's row is in memory at once.
[[nodiscard]] std::size_t row_tile_elements(std::size_t clients);

}  // namespace vcp::fl
