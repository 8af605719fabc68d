// SPDX-License-Identifier: Apache-2.0
#include "vcp/client/tls_advice.hpp"

#include <openssl/x509.h>
#include <openssl/x509_vfy.h>

#include "vcp/base/time.hpp"

namespace vcp::client {

std::string certificate_problem(const Url& server, long verdict) {
  const std::string subject = "the certificate of " + server.origin() + " ";
  switch (verdict) {
    case X509_V_OK:
    case X509_V_ERR_UNSPECIFIED:  // OpenSSL found no fault: libcurl checks host names itself
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return subject + "was not issued for " + server.host +
             "; use one of its names in the URL (--server, --coordinator), or give the server a "
             "tls_certificate with this name";
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return subject +
             "has expired, by this machine's clock; renew the server's tls_certificate, or "
             "correct the clock";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return subject +
             "is not valid yet, by this machine's clock; correct the clock, or check the dates of "
             "the server's tls_certificate";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:  // a known authority's name with a different key
      return subject +
             "is from an unknown authority; if you trust it, pass its file with --ca-file, or the "
             "fingerprint from the log of vcpd --auto-tls with --ca-fingerprint";
    default:
      return subject + "is not valid: " + X509_verify_cert_error_string(verdict) +
             "; check --ca-file and the server's tls_certificate";
  }
}

std::string authority_problem(const Url& server, long verdict, const Digest& fingerprint) {
  const std::string subject = "the certificate of " + server.origin() + " ";
  switch (verdict) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return subject +
             (verdict == X509_V_ERR_CERT_HAS_EXPIRED ? "has expired" : "is not valid yet") +
             ", by this machine's clock, which shows " + to_rfc3339(SystemClock().now()) +
             "; correct this clock or, if it is right, the coordinator's";
    case X509_V_ERR_HOSTNAME_MISMATCH:
      return subject +
             "was not issued by vcpd --auto-tls; trust other authorities with --ca-file, not by "
             "their fingerprint";
    case X509_V_ERR_CERT_UNTRUSTED:
      return subject + "is not from the authority with the fingerprint " + fingerprint.to_string() +
             ", so nothing was sent to it; check the URL, or ask the mesh's operator for a new "
             "token or the right --ca-fingerprint";
    default:
      return subject + "is not valid for the authority " + fingerprint.to_string() + ": " +
             X509_verify_cert_error_string(verdict);
  }
}

bool is_non_tls_response(std::string_view message) {
  // The wording depends on the OpenSSL version.
  return message.contains("wrong version number") || message.contains("packet length too long") ||
         message.contains("record layer failure");
}

std::string scheme_advice(const Url& server) {
  return server.tls ? "; is it http://?" : "; is it https://?";
}

}  // namespace vcp::client
