// SPDX-License-Identifier: Apache-2.0
#include "trust.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>

#include <vector>

#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kMaxAuthorityBytes = std::size_t{16} << 20;

using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

/// Parses the contents of a certificate file: any number in PEM, or a single one in DER.
std::vector<Certificate> read_certificates(const std::string& bytes) {
  std::vector<Certificate> found;
  const auto size = static_cast<int>(bytes.size());
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(bytes.data(), size),
                                                       &BIO_free);
  while (X509* certificate = PEM_read_bio_X509_AUX(text.get(), nullptr, nullptr, nullptr)) {
    found.emplace_back(certificate, &X509_free);
  }
  const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  if (!found.empty()) return found;
  if (X509* certificate = d2i_X509(nullptr, &at, size)) {
    found.emplace_back(certificate, &X509_free);
  }
  return found;
}

/// Adds the certificates in `file` to `authorities`. Fails if the file contains none.
Result<> add_certificates(const std::string& file, X509_STORE& authorities) {
  const Result<std::string> bytes = read_text_file(file, kMaxAuthorityBytes);
  if (!bytes) return fail(Code::invalid, "cannot read certificates: " + bytes.error().message);
  const std::vector<Certificate> certificates = read_certificates(*bytes);
  if (certificates.empty())
    return fail(Code::invalid, file + ": contains no certificate in PEM format");
  for (const Certificate& each : certificates) X509_STORE_add_cert(&authorities, each.get());
  return {};
}

}  // namespace

Result<Authorities> load_authorities(const std::string& ca_file) {
  Authorities authorities(X509_STORE_new(), &X509_STORE_free);
  if (authorities == nullptr)
    return fail(Code::no_space, "out of memory while loading certificates");
  // Treat every certificate in the store as a trust anchor, regardless of its issuer.
  X509_STORE_set_flags(authorities.get(), X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_set_default_paths(authorities.get());  // honours SSL_CERT_FILE and SSL_CERT_DIR
  const Result<> added = ca_file.empty() ? Result<>() : add_certificates(ca_file, *authorities);
  ERR_clear_error();
  VCP_TRY(added);
  return authorities;
}

}  // namespace vcp::client
