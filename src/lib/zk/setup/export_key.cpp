// SPDX-License-Identifier: Apache-2.0
#include "field/pairing.hpp"
#include "formats/circom.hpp"
#include "formats/tools/snarkjs.hpp"
#include "vcp/base/try.hpp"
#include "vcp/zk/setup.hpp"

namespace vcp::zk {

namespace {

using F = Mont<BasePrime, Portable>;

/// Returns e(p, q), raised to the same power as in snarkjs' final exponentiation.
std::array<Fp2, 6> pairing(const G1& p, const G2& q) {
  MillerLoop<F> loop;
  loop.add(Affine<F>(p), Affine<Ext2<F>>(q));
  const auto e = final_exponentiation(loop.run());
  return {e.c0.c0.residue(), e.c0.c1.residue(), e.c0.c2.residue(),
          e.c1.c0.residue(), e.c1.c1.residue(), e.c1.c2.residue()};
}

}  // namespace

Result<std::string> export_key(std::string_view zkey) {
  VCP_TRY_ASSIGN(const auto key, read_zkey(zkey));
  const VerifyingKey& verifying = key.verifying;
  VCP_TRY(prepare(verifying));
  return to_snarkjs_json(verifying, pairing(verifying.alpha, verifying.beta));
}

}  // namespace vcp::zk
