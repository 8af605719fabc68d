// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "engine/command.hpp"
#include "state/content/contents.hpp"

namespace vcp::server {

/// Records an uploaded module unless the owner has it already, and names it. Fails with `no_space`
/// if it exceeds the owner's quota, and with `conflict` if the name cannot be assigned. A
/// module whose owner is kPublisher is published for all owners.
struct PutModule {
  struct Naming {
    std::string name = {};       ///< empty keeps the current name
    bool replaces = false;       ///< allow renaming the module, or taking the name from another one
    std::string file_name = {};  ///< empty keeps the current one
  };

  Module module;
  Contents::Pin pin;
  Naming naming = {};

  [[nodiscard]] Result<Stored<Module>> run(Transaction& transaction);
  [[nodiscard]] static bool still_exists(Transaction& transaction, const std::string& owner,
                                         const OriginalResponse& original);
};
static_assert(ChecksExistence<PutModule>);

/// Deletes a module. Fails with `conflict` while unfinished tasks or FL jobs need it.
struct DeleteModule {
  std::string owner;
  Digest digest;

  [[nodiscard]] Result<> run(Transaction& transaction) const;
};

/// These add or erase a module in the store and in the views, without checking quotas or users.
void put_module(Transaction& transaction, Module module);
void erase_module(Transaction& transaction, const Module& module);

}  // namespace vcp::server
