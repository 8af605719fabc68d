// SPDX-License-Identifier: Apache-2.0
// The parts of Asio that are not templates, compiled once for all modules.
#include <boost/asio/impl/src.hpp>
