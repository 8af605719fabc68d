// SPDX-License-Identifier: Apache-2.0
#include "generator.hpp"

#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <utility>

#include "generator_program.hpp"
#include "vcp/base/try.hpp"
#include "vcp/wasm/sections.hpp"
#include "vcp/zk/field.hpp"
#include "vcp/zk/poseidon.hpp"

namespace vcp::wasm2r1cs {
namespace {

using zk::Fr;

constexpr std::uint32_t kNoWire = UINT32_MAX;

/// The initial contents of the generator's memory, starting at address 0.
class Image {
 public:
  [[nodiscard]] std::uint32_t end() const { return static_cast<std::uint32_t>(bytes_.size()); }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

  void pad_to(std::uint32_t address) { bytes_.resize(address); }
  void align(std::uint32_t bytes) { pad_to((end() + bytes - 1) / bytes * bytes); }

  /// Each of these functions appends its argument and returns the address where it starts.
  std::uint32_t text(std::string_view text) {
    const std::uint32_t at = end();
    bytes_ += text;
    return at;
  }
  std::uint32_t u32(std::uint32_t value) {
    const std::uint32_t at = end();
    for (int shift = 0; shift < 32; shift += 8) bytes_.push_back(static_cast<char>(value >> shift));
    return at;
  }
  std::uint32_t montgomery(const std::vector<Fr>& numbers) {
    const std::uint32_t at = end();
    for (const Fr& number : numbers) bytes_ += Fr::reduce(number.montgomery()).to_le();
    return at;
  }

 private:
  std::string bytes_;
};

/// The addresses at which the generator stores witness values. They follow the image.
struct Places {
  std::uint32_t values;
  std::uint32_t fields;
  Wire hashing;
  Wire salt;

  [[nodiscard]] std::uint32_t of(Wire wire) const { return values + 16 * wire; }
  [[nodiscard]] std::uint32_t of_field(Wire wire) const {
    return fields + 32 * (wire == salt ? 1 : wire - hashing + 2);
  }
};

void write_signals(Image& image, const std::vector<InputSignal>& signals, const Places& places) {
  std::uint32_t values = image.end() + static_cast<std::uint32_t>(16 * signals.size());
  for (const auto& [name, all] : signals) {
    std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a, as in circom
    for (const char c : name) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3;
    image.u32(static_cast<std::uint32_t>(hash >> 32));
    image.u32(static_cast<std::uint32_t>(hash));
    image.u32(static_cast<std::uint32_t>(all.size()));
    image.u32(values);
    values += static_cast<std::uint32_t>(8 * all.size());
  }
  for (const InputSignal& signal : signals) {
    for (const auto& [place, bits] : signal.values) {
      image.u32(bits == 0 ? places.of_field(place) : places.of(place));
      image.u32(bits);
    }
  }
}

struct Parameters {
  std::uint32_t rounds;
  std::uint32_t constants;
  std::uint32_t matrix;
};

/// Writes the Poseidon parameters for each input count, then the steps. Returns the steps' address.
std::uint32_t write_hashes(Image& image, const std::vector<HashStep>& steps, const Places& places) {
  std::map<std::size_t, Parameters> parameters;
  for (const HashStep& step : steps) {
    const std::size_t inputs = step.inputs.size();
    if (parameters.contains(inputs)) continue;
    const zk::Poseidon poseidon(inputs);
    parameters[inputs] = {.rounds = static_cast<std::uint32_t>(poseidon.rounds()),
                          .constants = image.montgomery(poseidon.constants()),
                          .matrix = image.montgomery(poseidon.matrix())};
  }
  const std::uint32_t begin = image.end();
  for (const HashStep& step : steps) {
    const auto& [rounds, constants, matrix] = parameters.at(step.inputs.size());
    image.u32(static_cast<std::uint32_t>(step.inputs.size() + 1));
    image.u32(rounds);
    image.u32(constants);
    image.u32(matrix);
    for (const Wire input : step.inputs) {
      const bool is_field = input == places.salt || input >= places.hashing;
      image.u32(is_field ? places.of_field(input) + 1 : places.of(input));
    }
  }
  image.u32(0);
  return begin;
}

/// The image and the addresses of its parts.
struct ImageParts {
  Image image;
  std::uint32_t signals;
  std::uint32_t signals_end;
  std::uint32_t hashes;
  std::uint32_t nothing;
  std::uint32_t out_of_range;
  std::uint32_t reasons;
  std::uint32_t rules;
};

ImageParts lay_out(const Constraints& constraints, const std::vector<InputSignal>& signals,
                   std::string_view reasons, const Places& places) {
  using Memory = GeneratorMemory;
  ImageParts made{};
  Image& image = made.image;
  image.pad_to(Memory::kPrime);
  zk::Fr::Limbs prime = (-Fr(1)).value();
  ++prime[0];  // r is odd
  for (const std::uint64_t limb : prime) {
    image.u32(static_cast<std::uint32_t>(limb));
    image.u32(static_cast<std::uint32_t>(limb >> 32));
  }
  image.pad_to(Memory::kFromMontgomery);
  image.text(Fr(1).to_le());
  image.pad_to(Memory::kToMontgomery);
  image.montgomery({Fr::reduce(Fr(1).montgomery())});
  image.pad_to(Memory::kData);
  made.signals = image.end();
  made.signals_end = made.signals + static_cast<std::uint32_t>(16 * signals.size());
  write_signals(image, signals, places);
  made.hashes = write_hashes(image, constraints.hashes, places);
  made.nothing = image.text(std::string_view("\0", 1));
  made.out_of_range =
      image.text(std::string_view("an input is out of the range of its type\0", 41));
  made.reasons = image.text(reasons);
  made.rules = image.text(constraints.rules);
  image.align(16);
  return made;
}

/// Returns the module without its custom sections, and with `image` as its initial memory.
std::string with_data(std::string_view binary, std::string_view image) {
  std::string whole(binary.substr(0, wasm::kHeaderBytes));
  wasm::for_each_section(binary, [&](wasm::Section id, wasm::Reader, std::string_view encoding) {
    if (id != wasm::Section::custom) whole += encoding;
  });
  std::string data("\x01\x00\x41\x00\x0b", 5);  // one segment, at address 0
  wasm::append_unsigned(data, image.size());
  data += image;
  wasm::append_section(whole, wasm::Section::data, data);
  return whole;
}

}  // namespace

Result<std::string> make_generator(const Constraints& constraints,
                                   const std::vector<InputSignal>& signals,
                                   std::string_view reasons, const wasm::Compiler& compiler) {
  constexpr std::uint64_t kMaxAddresses = std::uint64_t{4} << 30;
  constexpr std::uint64_t kRest = std::uint64_t{16} << 20;  // for signals and hashes
  if (constraints.rules.size() + reasons.size() + std::uint64_t{32} * constraints.wires + kRest >
      kMaxAddresses) {
    return fail(Code::too_large, "the witness generator would need more than 4 GiB of memory");
  }
  Places places{.values = 0,
                .fields = 0,
                .hashing = constraints.hashing,
                .salt = constraints.hashes.empty() ? kNoWire : constraints.hashes[0].inputs[0]};
  // Lay out once to find the image's size, which does not depend on the addresses that follow it.
  places.values = lay_out(constraints, signals, reasons, places).image.end();
  places.fields = places.of(places.hashing);
  const ImageParts made = lay_out(constraints, signals, reasons, places);
  const std::uint64_t end =
      places.fields + std::uint64_t{32} * (constraints.wires - places.hashing + 2);
  constexpr std::uint64_t kPageBytes = 65'536;
  std::size_t inputs = 0;
  for (const InputSignal& signal : signals) inputs += signal.values.size();
  const std::string program = fmt::format(
      fmt::runtime(kGeneratorProgram), fmt::arg("pages", (end + kPageBytes - 1) / kPageBytes),
      fmt::arg("witness", constraints.wires), fmt::arg("inputs", inputs),
      fmt::arg("first", places.of(constraints.first)), fmt::arg("values", places.values),
      fmt::arg("fields", places.fields), fmt::arg("hashing", places.hashing),
      fmt::arg("salt", places.salt),
      fmt::arg("commitment", constraints.hashes.empty() ? kNoWire : constraints.hashes.back().hash),
      fmt::arg("signals", made.signals), fmt::arg("signals_end", made.signals_end),
      fmt::arg("hashes", made.hashes), fmt::arg("nothing", made.nothing),
      fmt::arg("out_of_range", made.out_of_range), fmt::arg("reasons", made.reasons),
      fmt::arg("rules", made.rules));
  VCP_TRY_ASSIGN(const auto binary, compiler.wat_to_wasm(program));
  return with_data(binary, made.image.bytes());
}

}  // namespace vcp::wasm2r1cs
