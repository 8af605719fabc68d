// SPDX-License-Identifier: Apache-2.0
#include "identity.hpp"

#include <unistd.h>

#include "vcp/base/hash.hpp"
#include "vcp/base/system/file.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/api.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

constexpr const char* kNameFile = "node.id";
constexpr const char* kTokenFile = "node.token";
constexpr const char* kAuthorityFile = "authority";
constexpr const char* kNonceFile = "registration.nonce";

Result<> write_line(const fs::path& path, const std::string& line) {
  return replace_file(path, line + "\n");
}

}  // namespace

Result<Identity> Identity::open(fs::path data_dir) {
  Identity identity(std::move(data_dir));
  VCP_TRY_ASSIGN(auto name, first_line(identity.data_dir_ / kNameFile));
  VCP_TRY_ASSIGN(auto token, first_line(identity.data_dir_ / kTokenFile));
  VCP_TRY_ASSIGN(auto nonce, first_line(identity.data_dir_ / kNonceFile));
  identity.name_ = std::move(name);
  identity.token_ = std::move(token);
  identity.nonce_ = std::move(nonce);
  const fs::path authority_file = identity.data_dir_ / kAuthorityFile;
  VCP_TRY_ASSIGN(const auto authority, first_line(authority_file));
  identity.authority_ = Digest::parse(authority);
  if (!authority.empty() && !identity.authority_) {
    return fail(Code::corrupt, authority_file.string() +
                                   " does not hold a fingerprint; remove it, and start the node "
                                   "with --ca-fingerprint");
  }
  return identity;
}

Result<std::string> Identity::name(const std::string& given, const std::string& host) const {
  if (given.empty() && !name_.empty()) return name_;
  if (token_.empty()) return given.empty() ? host : given;
  if (!given.empty() && !name_.empty() && given != name_) {
    return fail(Code::invalid, "--node-id: " + data_dir_.string() + " belongs to node " + name_ +
                                   ": give " + given + " its own --data-dir");
  }
  return given;
}

Result<> Identity::save_name(const std::string& name) {
  if (name == name_) return {};
  auto written = write_line(data_dir_ / kNameFile, name);
  if (written) name_ = name;
  return written;
}

void Identity::forget_name() {
  name_.clear();
  ::unlink((data_dir_ / kNameFile).c_str());
}

Result<> Identity::save_token(std::string token) {
  VCP_TRY(write_line(data_dir_ / kTokenFile, token));
  token_ = std::move(token);
  nonce_.clear();
  ::unlink((data_dir_ / kNonceFile).c_str());
  return {};
}

Result<> Identity::save_authority(const Digest& fingerprint) {
  if (authority_ == fingerprint) return {};
  VCP_TRY(write_line(data_dir_ / kAuthorityFile, fingerprint.to_string()));
  authority_ = fingerprint;
  return {};
}

Result<std::string> Identity::registration_key(std::string_view body, Random& random) {
  if (nonce_.empty()) {
    std::string nonce = client::make_idempotency_key(random);
    VCP_TRY(write_line(data_dir_ / kNonceFile, nonce));
    nonce_ = std::move(nonce);
  }
  return sha256(nonce_ + std::string(body)).hex();
}

}  // namespace vcp::node
