// SPDX-License-Identifier: Apache-2.0
#include "certificates.hpp"

#include <openssl/bn.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

#include "openssl.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"

namespace vcp::daemon {
namespace {

using X509Certificate = Owned<X509, X509_free>;

/// The authority's dates do not depend on the clock, which may be wrong. RFC 5280, section 4.1.2.5,
/// gives the last second of 9999 the meaning "does not expire".
constexpr Time kAuthorityValidFrom = std::chrono::sys_days(std::chrono::year(2020) / 1 / 1);
constexpr Time kAuthorityValidUntil =
    std::chrono::sys_days(std::chrono::year(10'000) / 1 / 1) - std::chrono::seconds(1);

constexpr int kSerialNumberBits = 127;

/// The statements of a certificate about its subject.
struct CertificateFields {
  const TlsKey& key;
  std::string name;
  Time valid_from;
  Time valid_until;
  std::vector<std::pair<int, std::string>> extensions;  ///< in the syntax of x509v3_config(5)
};

std::string alternative_names(const ServerNames& names) {
  std::string text;
  for (const std::string& host : names.hosts) text += ",DNS:" + host;
  for (const std::string& address : names.addresses) text += ",IP:" + address;
  return text.substr(1);
}

/// Limits what the authority can do to a browser that has installed it. Addresses are not limited,
/// because a new one from DHCP would then invalidate the whole certificate.
std::string name_constraints(const ServerNames& names) {
  std::string text = "critical";
  for (const std::string& host : names.hosts) {
    text += ",permitted;DNS:" + host;
    // Permitting a name permits all below it, and a host may be named "dev" or "app".
    const auto is_below = [&host](const std::string& other) { return other.ends_with('.' + host); };
    if (std::ranges::none_of(names.hosts, is_below)) text += ",excluded;DNS:." + host;
  }
  return text;
}

CertificateFields authority_fields(const TlsKey& key, const ServerNames& names) {
  return {.key = key,
          .name = "Ambient VCP authority " + key.fingerprint.hex().substr(0, 16),
          .valid_from = kAuthorityValidFrom,
          .valid_until = kAuthorityValidUntil,
          .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:1"},
                         {NID_key_usage, "critical,keyCertSign"},
                         {NID_name_constraints, name_constraints(names)}}};
}

CertificateFields server_fields(const TlsKey& key, const ServerNames& names, Time now) {
  return {.key = key,
          .name = std::string(client::kCoordinatorName),
          .valid_from = now - kCertificateBackdating,
          .valid_until = now + kCertificateLifetime,
          .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                         {NID_key_usage, "critical,digitalSignature"},
                         {NID_subject_alt_name, alternative_names(names)}}};
}

bool set_date(ASN1_TIME* date, Time time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch();
  return ASN1_TIME_set(date, static_cast<std::time_t>(seconds.count())) != nullptr;
}

bool set_subject(X509& certificate, const CertificateFields& fields) {
  const Owned<BIGNUM, BN_free> serial(BN_new());
  const Owned<X509_NAME, X509_NAME_free> name(X509_NAME_new());
  const auto* const text = reinterpret_cast<const unsigned char*>(fields.name.c_str());
  return serial && name && X509_set_version(&certificate, X509_VERSION_3) == 1 &&
         BN_rand(serial.get(), kSerialNumberBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(&certificate)) != nullptr &&
         X509_NAME_add_entry_by_NID(name.get(), NID_commonName, MBSTRING_ASC, text, -1, -1, 0) ==
             1 &&
         X509_set_subject_name(&certificate, name.get()) == 1 &&
         set_date(X509_getm_notBefore(&certificate), fields.valid_from) &&
         set_date(X509_getm_notAfter(&certificate), fields.valid_until) &&
         X509_set_pubkey(&certificate, fields.key.key.get()) == 1;
}

/// Makes a certificate that `signer` signs. `issuer` is the signer's certificate, or null if the
/// new one is self-signed.
Result<X509Certificate> sign_certificate(CertificateFields fields, const TlsKey& signer,
                                         X509* issuer) {
  X509Certificate made(X509_new());
  bool is_good = made && set_subject(*made, fields);
  fields.extensions.emplace_back(NID_ext_key_usage, "serverAuth");
  fields.extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (issuer != nullptr) {
    fields.extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
  } else {
    issuer = made.get();
  }
  is_good = is_good && X509_set_issuer_name(made.get(), X509_get_subject_name(issuer)) == 1;
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, made.get(), nullptr, nullptr, 0);
  for (const auto& [kind, value] : fields.extensions) {
    if (!is_good) break;
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, kind, value.c_str()));
    is_good = extension && X509_add_ext(made.get(), extension.get(), -1) == 1;
  }
  if (is_good && X509_sign(made.get(), signer.key.get(), EVP_sha256()) > 0) return made;
  return openssl_failure("make the certificate of " + fields.name);
}

Result<std::string> pem_of(const X509Certificate& certificate) {
  return written_pem([&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
}

/// Returns the current key's certificate from the retiring key, and that key's own, in PEM.
Result<std::string> chain_to_retiring_key(const AuthorityKeys& authority,
                                          const ServerNames& names) {
  const TlsKey& retiring = authority.keys.front();
  VCP_TRY_ASSIGN(const auto root,
                 sign_certificate(authority_fields(retiring, names), retiring, nullptr));
  VCP_TRY_ASSIGN(const auto link, sign_certificate(authority_fields(authority.current(), names),
                                                   retiring, root.get()));
  VCP_TRY_ASSIGN(const std::string link_pem, pem_of(link));
  VCP_TRY_ASSIGN(const std::string root_pem, pem_of(root));
  return link_pem + root_pem;
}

}  // namespace

Result<IssuedCertificates> issue_certificates(const AuthorityKeys& authority,
                                              const ServerNames& names, Time now) {
  ServerNames all = names;
  all.add(client::kCoordinatorName);
  const TlsKey& signer = authority.current();
  VCP_TRY_ASSIGN(const TlsKey key, TlsKey::generate());
  VCP_TRY_ASSIGN(const auto root, sign_certificate(authority_fields(signer, all), signer, nullptr));
  VCP_TRY_ASSIGN(const auto server,
                 sign_certificate(server_fields(key, all, now), signer, root.get()));
  VCP_TRY_ASSIGN(const std::string root_pem, pem_of(root));
  VCP_TRY_ASSIGN(const std::string server_pem, pem_of(server));
  VCP_TRY_ASSIGN(const std::string issuers, authority.keys.size() == 1
                                                ? Result<std::string>(root_pem)
                                                : chain_to_retiring_key(authority, all));
  return IssuedCertificates{.server = {.chain = server_pem + issuers, .key = key.pem},
                            .authority = root_pem};
}

}  // namespace vcp::daemon
