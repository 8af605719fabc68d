// SPDX-License-Identifier: Apache-2.0
// Prints results of the parts of Boost that scientific programs use most. EXHAUSTIVE
// adds those that take long to compile.
#include <boost/lexical_cast.hpp>
#include <boost/random/mersenne_twister.hpp>
#include <boost/random/normal_distribution.hpp>
#include <cstdio>

static boost::mt19937 engine(1);

template <class Distribution>
static void draw(Distribution distribution) {
  for (int i = 0; i < 2000; ++i) std::printf("%a\n", double(distribution(engine)));
}

static void convert() {
  for (const char* text : {"0.1", "-1e-300", "1e999", "-inf", "nan", " 1", "1e", "0x10", "1,5"}) {
    try {
      std::puts(boost::lexical_cast<std::string>(boost::lexical_cast<double>(text)).c_str());
      std::puts(boost::lexical_cast<std::string>(boost::lexical_cast<long double>(text)).c_str());
      std::printf("%d\n", boost::lexical_cast<int>(boost::lexical_cast<double>(text)));
    } catch (const boost::bad_lexical_cast& error) {
      std::puts(error.what());
    }
  }
}

#ifdef EXHAUSTIVE
#include <boost/graph/adjacency_list.hpp>
#include <boost/graph/dijkstra_shortest_paths.hpp>
#include <boost/graph/random.hpp>
#include <boost/math/distributions/chi_squared.hpp>
#include <boost/math/distributions/normal.hpp>
#include <boost/math/special_functions/beta.hpp>
#include <boost/math/special_functions/next.hpp>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <boost/multiprecision/cpp_int.hpp>
#include <boost/random.hpp>
#include <boost/unordered_set.hpp>

static void draw_others() {
  draw(boost::random::uniform_int_distribution<long>(-5, 1L << 40));
  draw(boost::random::uniform_real_distribution<>(1, 3));
  draw(boost::random::exponential_distribution<>(2));
  draw(boost::random::poisson_distribution<>(40));
  draw(boost::random::binomial_distribution<>(100, 0.3));
  draw(boost::random::gamma_distribution<>(0.5));
  draw(boost::random::discrete_distribution<>({1, 2, 5}));
}

static void compute() {
  namespace math = boost::math;
  for (double x = 0.003; x < 1; x += 0.005) {
    // These call expl and powl, whose last bits can differ, as the linker warns.
    std::printf("math %a %a %a %a %a\n", math::lgamma(50 * x), math::erf(3 * x),
                math::ibeta(2.5, 7.5, x), quantile(math::normal(), x),
                cdf(math::chi_squared(7), 20 * x));
    std::printf("%a\n", math::float_next(x));
  }
  const boost::multiprecision::cpp_int power = pow(boost::multiprecision::cpp_int(7), 300);
  const auto root = sqrt(boost::multiprecision::cpp_bin_float_50(power % 1000003));
  std::printf("%s %s %a\n", power.str().c_str(), root.str().c_str(), double(root));
}

static void traverse() {
  boost::unordered_set<std::pair<std::string, double>> set;
  for (int i = 0; i < 100; ++i) set.emplace(std::to_string(engine()), i / 7.0);
  for (const auto& one : set) std::puts(one.first.c_str());

  boost::adjacency_list<boost::vecS, boost::vecS, boost::undirectedS, boost::no_property,
                        boost::property<boost::edge_weight_t, int>>
      graph;
  std::vector<std::size_t> parents(100);
  generate_random_graph(graph, parents.size(), 400, engine);
  for (auto edge : boost::make_iterator_range(edges(graph))) {
    put(boost::edge_weight, graph, edge, engine() % 3);
  }
  dijkstra_shortest_paths(graph, 0, boost::predecessor_map(parents.data()));
  for (auto parent : parents) std::printf("%zu\n", parent);
}
#endif

int main() {
  draw(boost::normal_distribution<>());
  convert();
#ifdef EXHAUSTIVE
  draw_others();
  compute();
  traverse();
#endif
}
