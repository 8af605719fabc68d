// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>

#include <memory>
#include <string>
#include <string_view>

#include "vcp/base/result.hpp"

namespace vcp::daemon {

template <auto Free>
struct FreeWith {
  void operator()(auto* object) const { Free(object); }
};

/// Owns an object of OpenSSL.
template <class T, auto Free>
using Owned = std::unique_ptr<T, FreeWith<Free>>;

/// Returns the reason for OpenSSL's last failure as an error, and clears it.
[[nodiscard]] inline std::unexpected<Error> openssl_failure(const std::string& action) {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return fail(Code::internal, "cannot " + action + ": " + (reason ? reason : "OpenSSL failed"));
}

/// Returns a BIO that reads `text`, which must outlive it.
[[nodiscard]] inline Owned<BIO, BIO_free> reader_of(std::string_view text) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

/// Keeps PEM_read_bio_* from prompting for the passphrase of an encrypted block.
inline int no_passphrase(char*, int, int, void*) { return -1; }

/// Returns the text that `write` writes to a BIO. It returns 1 on success, as PEM_write_bio_* do.
template <class Write>
[[nodiscard]] Result<std::string> written_pem(Write write) {
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  if (!memory || write(memory.get()) != 1) return openssl_failure("write PEM");
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return std::string(text, static_cast<std::size_t>(size));
}

}  // namespace vcp::daemon
