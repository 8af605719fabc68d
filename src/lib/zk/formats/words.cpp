// SPDX-License-Identifier: Apache-2.0
#include "binary.hpp"
#include "points.hpp"
#include "vcp/base/try.hpp"

namespace vcp::zk {

Result<Proof> read_words_proof(std::string_view bytes) {
  PointReader in(bytes, PointFormat::words);
  const Proof proof{.a = in.g1("A"), .b = in.g2("B"), .c = in.g1("C")};
  VCP_TRY(in.finish());
  return proof;
}

Result<VerifyingKey> read_words_key(std::string_view bytes) {
  PointReader in(bytes, PointFormat::words);
  VerifyingKey key{.alpha = in.g1("alpha"),
                   .beta = in.g2("beta"),
                   .gamma = in.g2("gamma"),
                   .delta = in.g2("delta"),
                   .ic = {}};
  key.ic = in.g1s(in.remaining() / g1_size(PointFormat::words), "IC");
  VCP_TRY(in.finish());
  return key;
}

std::string to_words(const VerifyingKey& key) {
  std::string words;
  append_words(words, key.alpha);
  append_words(words, key.beta);
  append_words(words, key.gamma);
  append_words(words, key.delta);
  for (const G1& point : key.ic) append_words(words, point);
  return words;
}

}  // namespace vcp::zk
