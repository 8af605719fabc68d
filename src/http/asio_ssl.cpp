// SPDX-License-Identifier: Apache-2.0
// What base/asio.cpp leaves out, because it needs OpenSSL's TLS library.
#include <boost/asio/ssl/impl/src.hpp>
