// SPDX-License-Identifier: Apache-2.0
// The host's matrix product, with its checks, beside OpenBLAS on one thread. The two take turns,
// and the counter `ratio` is the quotient of their least processor times.
#include <benchmark/benchmark.h>
#include <cblas.h>

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <span>
#include <string>
#include <vector>

#include "matrix/arguments.hpp"

namespace vcp::wasm::matrix {
namespace {

double thread_seconds() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

/// Returns the time of one call, measured over enough calls for the clock not to matter.
double seconds_per_call(std::uint64_t gas, auto call) {
  const std::uint64_t calls = 1 + 1'000'000 / gas;
  const double start = thread_seconds();
  for (std::uint64_t i = 0; i < calls; ++i) call();
  return (thread_seconds() - start) / static_cast<double>(calls);
}

/// Computes the same row-major product as the host does, with `gemv` if A is one row.
template <class T>
void openblas(const Arguments& given, T* memory, auto gemm, auto gemv) {
  const int m = given.m, n = given.n, k = given.k;
  // NOLINTNEXTLINE(bugprone-sizeof-expression): an address counts bytes
  const auto data = [memory](const Operand& each) { return memory + each.address / sizeof(T); };
  const bool by_rows = given.b.column_stride == 1;
  if (m == 1) {
    gemv(by_rows ? CblasColMajor : CblasRowMajor, CblasNoTrans, n, k, 1, data(given.b),
         by_rows ? n : k, data(given.a), 1, 0, data(given.c), 1);
  } else {
    gemm(CblasRowMajor, CblasNoTrans, by_rows ? CblasNoTrans : CblasTrans, m, n, k, 1,
         data(given.a), k, data(given.b), by_rows ? n : k, 0, data(given.c), n);
  }
}

template <class T>
Arguments arguments_for(const benchmark::State& state) {
  const auto size = [&state](int i) { return static_cast<std::int32_t>(state.range(i)); };
  const auto address = [](int elements) { return std::uint32_t{sizeof(T)} * elements; };
  const std::int32_t m = size(0), n = size(1), k = size(2);
  const bool is_transposed = size(3) != 0;
  return {.bits = 8 * sizeof(T),
          .m = m,
          .n = n,
          .k = k,
          .a = {0, k, 1},
          .b = {address(m * k), is_transposed ? 1 : n, is_transposed ? k : 1},
          .c = {address(m * k + k * n), n, 1}};
}

template <class T, auto Gemm, auto Gemv>
void product(benchmark::State& state) {
  const Arguments given = arguments_for<T>(state);
  const InstructionSet& set = *supported_instruction_sets().front();
  std::vector<T> elements(given.c.address / sizeof(T) + given.m * given.n, T{0.3F});
  const std::span memory(reinterpret_cast<std::uint8_t*>(elements.data()),
                         elements.size() * sizeof(T));
  const auto host = [&] {
    Pacer pacer([] { return false; });
    if (!check(given, memory.size()) || !compute(set, given, memory, pacer)) {
      state.SkipWithError("the arguments were refused");
    }
  };
  const auto peer = [&] { openblas(given, elements.data(), Gemm, Gemv); };
  const std::uint64_t gas = gas_for(given);
  double ours = 1e9;
  double theirs = 1e9;
  for ([[maybe_unused]] auto turn : state) {
    ours = std::min(ours, seconds_per_call(gas, host));
    theirs = std::min(theirs, seconds_per_call(gas, peer));
  }
  state.counters["ratio"] = ours / theirs;
  state.counters["GFLOPS"] = 2e-9 * given.m * given.n * given.k / ours;
  state.counters["ns/gas"] = 1e9 * ours / static_cast<double>(gas);
  state.SetLabel(std::string(set.name) + ", " + openblas_get_corename());
}

void shapes(benchmark::internal::Benchmark* family) {
  family->ArgNames({"m", "n", "k", "transposed"})->Iterations(10)->Unit(benchmark::kMillisecond);
  for (const std::int64_t transposed : {0, 1}) {
    family->Args({512, 512, 512, transposed});
    family->Args({128, 1'536, 384, transposed});  // a layer of a text encoder
    family->Args({128, 128, 32, transposed});     // an attention head
    family->Args({1, 49'152, 576, transposed});   // a token, with weights that exceed the caches
    family->Args({1, 1'536, 576, transposed});
    family->Args({4, 1'536, 576, transposed});
    family->Args({8, 1'536, 576, transposed});
    family->Args({1, 64, 200, transposed});
  }
  family->Args({4, 4, 4, 0})->Args({1, 1, 100'000, 0})->Args({1'000, 1'000, 1, 0});
}

BENCHMARK(product<float, cblas_sgemm, cblas_sgemv>)->Name("f32")->Apply(shapes);
BENCHMARK(product<double, cblas_dgemm, cblas_dgemv>)->Name("f64")->Apply(shapes);

}  // namespace
}  // namespace vcp::wasm::matrix

int main(int argc, char** argv) {
  openblas_set_num_threads(1);
  benchmark::Initialize(&argc, argv);
  benchmark::RunSpecifiedBenchmarks();
}
