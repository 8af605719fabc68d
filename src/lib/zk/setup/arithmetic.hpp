// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "formats/ceremony.hpp"
#include "vcp/base/random.hpp"

namespace vcp::zk {

/// The arrays of a key without contributions, with one point per wire. `mixed` is IC followed by C.
struct Queries {
  std::string a;
  std::string b1;
  std::string b2;
  std::string mixed;
};

/// The operations on arrays of packed points that a setup needs, for one instruction set. Throws
/// std::bad_alloc or std::system_error if the system runs out of memory or threads.
class SetupArithmetic {
 public:
  virtual ~SetupArithmetic() = default;

  /// Checks that all points needed for a domain of size n derive from the same τ, α and β. Fails
  /// with `invalid` and names the bad section. See docs/internals/groth16.md for the equations.
  [[nodiscard]] virtual Result<> check(const Ptau& tau, std::size_t n, unsigned threads,
                                       Random& random) const = 0;

  /// Computes the arrays for a circuit with at most n rows, including those for its public signals.
  [[nodiscard]] virtual Queries queries(const R1cs& circuit, const Ptau& tau, std::size_t n,
                                        unsigned threads) const = 0;

  /// Returns p[i] − q[i] in G1 for each i.
  [[nodiscard]] virtual std::string differences(std::string_view p, std::string_view q) const = 0;

  /// Returns k·p[i] in G1 for each i.
  [[nodiscard]] virtual std::string multiples(const Fr& k, std::string_view p,
                                              unsigned threads) const = 0;

  /// Returns the generator of G1 or G2, respectively, times each of the scalars.
  [[nodiscard]] virtual std::string in_g1(std::span<const Fr> k, unsigned threads) const = 0;
  [[nodiscard]] virtual std::string in_g2(std::span<const Fr> k, unsigned threads) const = 0;

  /// Returns true if the arrays C and H of `key` are those of `first` divided by its δ. All points
  /// must be valid, and the sizes equal. docs/internals/groth16.md says what may differ in H.
  [[nodiscard]] virtual bool is_divided_by_delta(const Zkey& first, const Zkey& key,
                                                 unsigned threads, Random& random) const = 0;
};

std::unique_ptr<const SetupArithmetic> make_portable_setup_arithmetic();

#if defined(__x86_64__)
/// Creates an implementation that requires Adx::available().
std::unique_ptr<const SetupArithmetic> make_adx_setup_arithmetic();
#endif

/// Creates the fastest implementation that this CPU supports.
std::unique_ptr<const SetupArithmetic> make_setup_arithmetic();

}  // namespace vcp::zk
