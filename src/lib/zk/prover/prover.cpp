// SPDX-License-Identifier: Apache-2.0
#include "vcp/zk/prover.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <system_error>

#include "field/adx.hpp"
#include "field/ratio.hpp"
#include "key_prover.hpp"
#include "resources.hpp"
#include "vcp/base/system/mapped_file.hpp"
#include "vcp/base/text/released_words.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kScalarBytes = 32;

/// Checks that a point in G1 and a point in G2 have the same discrete logarithm.
Result<> check_pair(const std::string& name, const G1& in_g1, const G2& in_g2) {
  if (on_curve(in_g1) && same_ratio(G1::generator(), in_g1, G2::generator(), in_g2)) return {};
  return fail(Code::invalid, name + " of the key is not the same in G1 and G2");
}

/// A marker file that records that a key has passed `check_key`. If it cannot be written, the key
/// is simply checked again next time.
class Marker {
 public:
  Marker(const fs::path& directory, const Digest& digest)
      : directory_(directory), path_(directory / (digest.hex() + ".zkey-1")) {}

  [[nodiscard]] bool exists() const {
    std::error_code error;
    return fs::is_regular_file(path_, error);
  }

  void set() const {
    std::error_code error;
    if (fs::create_directories(directory_, error)) {
      fs::permissions(directory_, fs::perms::owner_all, error);
    }
    std::ofstream{path_};
  }

 private:
  fs::path directory_;
  fs::path path_;
};

}  // namespace

Fr random_scalar(Random& random) {
  std::array<Fr::Limbs, 2> words{};
  random.fill(std::as_writable_bytes(std::span(words)).first(48));
  const Fr two_to_the_128 = Fr::reduce({0, 0, 1, 0});
  const Fr scalar = Fr::reduce(words[0]) + Fr::reduce(words[1]) * two_to_the_128 * two_to_the_128;
  explicit_bzero(words.data(), sizeof words);
  return scalar;
}

Blinding::~Blinding() { explicit_bzero(static_cast<void*>(this), sizeof *this); }

std::unique_ptr<const KeyProver> make_key_prover(const Zkey& key) {
#if defined(__x86_64__)
  if (Adx::available()) return make_adx_key_prover(key);
#endif
  return make_portable_key_prover(key);
}

Result<> check_key(const Zkey& key, const KeyProver& prover, unsigned threads, Random& random) {
  VCP_TRY(check_pair("beta", key.beta, key.verifying.beta));
  VCP_TRY(check_pair("delta", key.delta, key.verifying.delta));
  VCP_TRY(check_coefficients(key));
  return prover.check(threads, random);
}

struct Prover::State {
  std::shared_ptr<const void> owner;  ///< keeps the file's bytes alive
  Digest digest;
  Zkey key;
  PreparedKey verifier;
  std::unique_ptr<const KeyProver> prover;
};

Prover::Prover(std::unique_ptr<const State> state) : state_(std::move(state)) {}
Prover::Prover(Prover&&) noexcept = default;
Prover& Prover::operator=(Prover&&) noexcept = default;
Prover::~Prover() = default;

Result<Prover> Prover::open(const fs::path& zkey, const fs::path& checked, unsigned threads,
                            Random& random) {
  VCP_TRY_ASSIGN(auto file, MappedFile::open(zkey));
  const auto owner = std::make_shared<const MappedFile>(std::move(file));
  return open(owner->bytes(), owner, checked, threads, random);
}

Result<Prover> Prover::open(std::string_view zkey, std::shared_ptr<const void> owner,
                            const fs::path& checked, unsigned threads, Random& random) {
  return with_resources([&]() -> Result<Prover> {
    VCP_TRY_ASSIGN(auto key, read_zkey(zkey));
    VCP_TRY_ASSIGN(auto verifier, prepare(key.verifying));
    auto prover = make_key_prover(key);
    const Digest digest = sha256(zkey);
    const Marker marker(checked, digest);
    if (!marker.exists()) {
      VCP_TRY(check_key(key, *prover, threads, random));
      marker.set();
    }
    return Prover(std::make_unique<const State>(std::move(owner), digest, std::move(key),
                                                std::move(verifier), std::move(prover)));
  });
}

const Digest& Prover::digest() const { return state_->digest; }
const VerifyingKey& Prover::verifying_key() const { return state_->key.verifying; }

std::uint64_t Prover::memory_bytes(unsigned threads) const {
  static constexpr std::uint64_t kThreadBytes = std::uint64_t{6}
                                                << 20;  // buckets and their buffers
  const std::uint64_t domain = state_->key.domain_size;
  const std::uint64_t points = std::max(state_->key.domain_size, state_->key.wires);
  const std::uint64_t roots = domain * kScalarBytes * 3 / 2;
  return roots + domain * kScalarBytes * 3 + threads * (8 * points + kThreadBytes);
}

std::uint64_t Prover::witness_values() const { return state_->key.wires; }

std::uint64_t Prover::witness_bytes() const {
  return to_wtns({}).size() + witness_values() * kScalarBytes;
}

Result<Proven> Prover::prove(std::string_view wtns, unsigned threads, Random& random,
                             const std::stop_token& stop) const {
  return with_resources([&]() -> Result<Proven> {
    VCP_TRY_ASSIGN(const auto witness, view_wtns(wtns));
    if (witness.size() / kScalarBytes != state_->key.wires) {
      return fail(Code::invalid, "the witness is for another circuit: it has " +
                                     std::to_string(witness.size() / kScalarBytes) +
                                     " values, but the key expects " +
                                     std::to_string(state_->key.wires));
    }
    Blinding blinding;
    blinding.r = random_scalar(random);
    blinding.s = random_scalar(random);
    Proven proven{.proof = state_->prover->prove(witness, blinding, threads, stop), .signals = {}};
    for (std::size_t i = 1; i <= state_->key.public_signals; ++i) {
      proven.signals.push_back(*Fr::from_le(witness.substr(i * kScalarBytes, kScalarBytes)));
    }
    if (verify(state_->verifier, proven.proof, proven.signals) != Verdict::valid) {
      return fail(Code::invalid, std::string(kUnsatisfiedDetail));
    }
    return proven;
  });
}

}  // namespace vcp::zk
