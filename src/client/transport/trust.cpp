// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/trust.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"

namespace vcp::client {

namespace {

constexpr std::size_t kMaxAuthorityBytes = std::size_t{16} << 20;

/// The files in which distributions keep their certificate authorities.
constexpr std::array kSystemBundles{
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Alpine, Arch
    "/etc/pki/tls/certs/ca-bundle.crt",                   // Red Hat
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
    "/etc/ssl/ca-bundle.pem",                             // SUSE
};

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

/// Adds the system's authorities. An OpenSSL that is linked statically knows only the paths of the
/// distribution that built it, so the usual files are tried if those paths do not exist.
void add_system_authorities(X509_STORE& authorities) {
  X509_STORE_set_default_paths(&authorities);  // honours SSL_CERT_FILE and SSL_CERT_DIR
  std::error_code ignored;
  if (std::getenv(X509_get_default_cert_file_env()) != nullptr ||
      std::getenv(X509_get_default_cert_dir_env()) != nullptr ||
      std::filesystem::exists(X509_get_default_cert_file(), ignored) ||
      std::filesystem::exists(X509_get_default_cert_dir(), ignored)) {
    return;
  }
  for (const char* const bundle : kSystemBundles) {
    if (X509_STORE_load_file(&authorities, bundle) == 1) return;
  }
}

/// Returns the certificate in `chain` whose key has this fingerprint, or null.
X509* find_authority(STACK_OF(X509) * chain, const Digest& fingerprint) {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* const certificate = sk_X509_value(chain, i);
    const EVP_PKEY* const key = X509_get0_pubkey(certificate);
    if (key != nullptr && fingerprint_of(*key) == fingerprint) return certificate;
  }
  return nullptr;
}

/// Verifies a coordinator's certificate with the authority in its chain as the only trust anchor.
/// Anyone can put that authority into a chain, but only its owner can sign with it. Returns
/// OpenSSL's X509_V_* result.
int verify_chain(X509* server, STACK_OF(X509) * chain, const Digest& fingerprint) {
  X509* const authority = find_authority(chain, fingerprint);
  if (authority == nullptr) return X509_V_ERR_CERT_UNTRUSTED;
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(),
                                                                      &X509_STORE_free);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              &X509_STORE_CTX_free);
  if (!store || !check || X509_STORE_add_cert(store.get(), authority) != 1 ||
      X509_STORE_CTX_init(check.get(), store.get(), server, chain) != 1 ||
      X509_STORE_CTX_set_default(check.get(), "ssl_server") != 1) {
    return X509_V_ERR_OUT_OF_MEM;
  }
  X509_VERIFY_PARAM* const rules = X509_STORE_CTX_get0_param(check.get());
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_hostflags(
      rules, X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  if (X509_VERIFY_PARAM_set1_host(rules, kCoordinatorName.data(), kCoordinatorName.size()) != 1) {
    return X509_V_ERR_OUT_OF_MEM;
  }
  if (X509_verify_cert(check.get()) == 1) return X509_V_OK;
  const int verdict = X509_STORE_CTX_get_error(check.get());
  return verdict == X509_V_OK ? X509_V_ERR_UNSPECIFIED : verdict;
}

/// Replaces OpenSSL's verification, so the handshake fails before anything is sent.
int verify_by_fingerprint(X509_STORE_CTX* handshake, void* fingerprint) {
  // libcurl would take the error that a bad signature leaves behind for a broken connection.
  ERR_set_mark();
  const int verdict =
      verify_chain(X509_STORE_CTX_get0_cert(handshake), X509_STORE_CTX_get0_untrusted(handshake),
                   *static_cast<const Digest*>(fingerprint));
  ERR_pop_to_mark();
  X509_STORE_CTX_set_error(handshake, verdict);
  return verdict == X509_V_OK ? 1 : 0;
}

}  // namespace

void Authorities::apply_to(SSL_CTX& context) {
  SSL_CTX_set1_cert_store(&context, store.get());
  if (fingerprint)
    SSL_CTX_set_cert_verify_callback(&context, &verify_by_fingerprint, &*fingerprint);
}

Result<std::shared_ptr<Authorities>> load_authorities(const std::string& ca_file,
                                                      const std::optional<Digest>& fingerprint) {
  const std::shared_ptr<X509_STORE> authorities(X509_STORE_new(), &X509_STORE_free);
  if (authorities == nullptr)
    return fail(Code::no_space, "out of memory while loading certificates");
  auto loaded = std::make_shared<Authorities>(authorities, fingerprint);
  if (fingerprint) return loaded;
  // Treat every certificate in the store as a trust anchor, regardless of its issuer.
  X509_STORE_set_flags(authorities.get(), X509_V_FLAG_PARTIAL_CHAIN);
  add_system_authorities(*authorities);
  const Result<> added = ca_file.empty() ? Result<>() : add_certificates(ca_file, *authorities);
  ERR_clear_error();
  VCP_TRY(added);
  return loaded;
}

}  // namespace vcp::client
