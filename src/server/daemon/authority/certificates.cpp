// SPDX-License-Identifier: Apache-2.0
#include "certificates.hpp"

#include <openssl/bn.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <utility>
#include <vector>

#include "openssl.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/authority.hpp"

namespace vcp::daemon {
namespace {

using X509Certificate = Owned<X509, X509_free>;

/// The server's certificate comes first, then one for each separate name, and the authority's
/// last. During a rotation, the current key's certificate from the retiring key, and that key's
/// own, come before the last.
using X509Certificates = std::vector<X509Certificate>;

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

/// Leaves out the separate names other than `asked`.
std::string alternative_names(const ServerNames& names, std::string_view asked) {
  std::string text;
  for (const std::string& host : names.hosts) {
    if (host == asked || !names.separate.contains(host)) text += ",DNS:" + host;
  }
  for (const std::string& address : names.addresses) text += ",IP:" + address;
  return text.substr(1);
}

/// Limits what the authority can do to a browser that has installed it. Addresses are not limited,
/// because a new one from DHCP would then invalidate the whole certificate.
std::string name_constraints(const ServerNames& names) {
  std::string text = "critical";
  for (const std::string& host : names.hosts) {
    text += ",permitted;DNS:" + host;
    // Permitting a name permits all below it, and a host may be named "dev" or "app". Python's
    // `cryptography` rejects the leading dot, but no other form excludes only the names below.
    if (!names.find_below(host)) text += ",excluded;DNS:." + host;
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

CertificateFields server_fields(const TlsKey& key, const ServerNames& names, Time now,
                                std::string_view asked = {}) {
  return {.key = key,
          .name = std::string(client::kCoordinatorName),
          .valid_from = now - kCertificateBackdating,
          .valid_until = now + kCertificateLifetime,
          .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                         {NID_key_usage, "critical,digitalSignature"},
                         {NID_subject_alt_name, alternative_names(names, asked)}}};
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

Result<X509Certificates> sign_certificates(const AuthorityKeys& authority, ServerNames names,
                                           const TlsKey& key, Time now) {
  names.add(client::kCoordinatorName);
  const TlsKey& signer = authority.current();
  VCP_TRY_ASSIGN(auto root, sign_certificate(authority_fields(signer, names), signer, nullptr));
  VCP_TRY_ASSIGN(auto server, sign_certificate(server_fields(key, names, now), signer, root.get()));
  X509Certificates all;
  all.push_back(std::move(server));
  for (const std::string& host : names.separate) {
    VCP_TRY_ASSIGN(auto own,
                   sign_certificate(server_fields(key, names, now, host), signer, root.get()));
    all.push_back(std::move(own));
  }
  if (authority.keys.size() > 1) {
    const TlsKey& retiring = authority.keys.front();
    VCP_TRY_ASSIGN(auto old_root,
                   sign_certificate(authority_fields(retiring, names), retiring, nullptr));
    VCP_TRY_ASSIGN(auto link,
                   sign_certificate(authority_fields(signer, names), retiring, old_root.get()));
    all.push_back(std::move(link));
    all.push_back(std::move(old_root));
  }
  all.push_back(std::move(root));
  return all;
}

Result<IssuedCertificates> in_pem(const TlsKey& key, const ServerNames& names,
                                  const X509Certificates& all, Time issued_at) {
  std::string text = key.pem;
  std::vector<std::string> pems;
  for (const X509Certificate& certificate : all) {
    VCP_TRY_ASSIGN(std::string pem, pem_of(certificate));
    text += pem;
    pems.push_back(std::move(pem));
  }
  const std::size_t servers = 1 + names.separate.size();
  const bool is_rotating = pems.size() > servers + 1;
  const std::string issuers = is_rotating ? pems[servers] + pems[servers + 1] : pems.back();
  http::TlsPem server{.chain = pems.front() + issuers, .key = key.pem};
  for (std::size_t at = 1; const std::string& host : names.separate) {
    server.chains_by_name[host] = pems[at++] + issuers;
  }
  return IssuedCertificates{.server = std::move(server),
                            .authority = pems.back(),
                            .text = std::move(text),
                            .issued_at = issued_at};
}

/// Returns the certificates in `text`, up to the first that is damaged.
X509Certificates certificates_in(std::string_view text) {
  X509Certificates all;
  const auto reader = reader_of(text);
  while (reader) {
    X509Certificate next(PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, nullptr));
    if (!next) break;
    all.push_back(std::move(next));
  }
  ERR_clear_error();
  return all;
}

Result<Time> time_of_issue(const X509& server) {
  std::tm date{};
  if (ASN1_TIME_to_tm(X509_get0_notBefore(&server), &date) != 1) {
    return fail(Code::malformed, "its date is damaged");
  }
  return Time(std::chrono::seconds(::timegm(&date))) + kCertificateBackdating;
}

/// Returns the part of a certificate that is signed, or nothing if it cannot be encoded.
std::vector<unsigned char> signed_part(X509& certificate) {
  const int size = i2d_re_X509_tbs(&certificate, nullptr);
  std::vector<unsigned char> bytes(static_cast<std::size_t>(std::max(size, 0)));
  unsigned char* end = bytes.data();
  if (size > 0) i2d_re_X509_tbs(&certificate, &end);
  return bytes;
}

/// Returns whether the authority has signed `kept`, and it differs from `fresh` only in its serial
/// number, which `fresh` is given.
bool can_stand_for(X509& kept, X509& fresh, const AuthorityKeys& authority) {
  const auto has_signed = [&](const TlsKey& key) { return X509_verify(&kept, key.key.get()) == 1; };
  const bool can = X509_set_serialNumber(&fresh, X509_get_serialNumber(&kept)) == 1 &&
                   signed_part(kept) == signed_part(fresh) &&
                   std::ranges::any_of(authority.keys, has_signed);
  ERR_clear_error();
  return can;
}

}  // namespace

Result<IssuedCertificates> issue_certificates(const AuthorityKeys& authority,
                                              const ServerNames& names, Time now) {
  VCP_TRY_ASSIGN(const TlsKey key, TlsKey::generate());
  VCP_TRY_ASSIGN(const auto all, sign_certificates(authority, names, key, now));
  return in_pem(key, names, all, now);
}

Result<IssuedCertificates> read_certificates(std::string_view text, const AuthorityKeys& authority,
                                             const ServerNames& names) {
  VCP_TRY_ASSIGN(const TlsKey key, TlsKey::parse(text));
  const X509Certificates kept = certificates_in(text);
  if (kept.size() < 2) return fail(Code::malformed, "it is cut off or damaged");
  VCP_TRY_ASSIGN(const Time issued_at, time_of_issue(*kept.front()));
  // A comparison with what would be issued covers the key, the names and the limits at once.
  VCP_TRY_ASSIGN(const auto fresh, sign_certificates(authority, names, key, issued_at));
  const auto fits = [&](const X509Certificate& one, const X509Certificate& other) {
    return can_stand_for(*one, *other, authority);
  };
  if (!std::ranges::equal(kept, fresh, fits)) {
    return fail(Code::conflict, "it does not fit the present names and authorities");
  }
  return in_pem(key, names, kept, issued_at);
}

}  // namespace vcp::daemon
