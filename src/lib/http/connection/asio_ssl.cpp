// SPDX-License-Identifier: Apache-2.0
// Compiles Asio's TLS support, which the base module omits because it needs OpenSSL's TLS library.
#include <boost/asio/ssl/impl/src.hpp>
