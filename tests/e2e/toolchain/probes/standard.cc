// SPDX-License-Identifier: Apache-2.0
// Prints results that differ between C++ libraries.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <numeric>
#include <random>
#include <sstream>
#include <unordered_set>

namespace {

std::default_random_engine engine;

template <typename Range>
void print(const Range& range) {
  for (const auto& one : range) std::cout << one << ' ';
  std::cout << '\n';
}

void containers() {
  std::vector<int> numbers(100);
  std::iota(numbers.begin(), numbers.end(), 0);
  std::shuffle(numbers.begin(), numbers.end(), engine);
  std::random_shuffle(numbers.begin(), numbers.end());
  std::sort(numbers.begin(), numbers.end(), [](int a, int b) { return a % 3 < b % 3; });
  print(numbers);
  std::unordered_set<std::string> words;
  for (const int one : numbers) words.insert(std::to_string(one));
  print(words);
}

template <typename Distribution>
void draw(Distribution distribution) {
  std::mt19937 narrow;
  std::mt19937_64 wide;
  for (int i = 0; i < 50; ++i)
    std::cout << distribution(engine) << ' ' << distribution(narrow) << ' ' << distribution(wide)
              << '\n';
}

struct Counter {
  ~Counter() { std::cout << "counted " << count << '\n'; }
  int next() { return ++count > 100 ? throw count : count; }
  Counter& show(int a, int b) {
    std::cout << a << ' ' << b << '\n';
    return *this;
  }
  int count = 0;
};

void order() {
  Counter counter;
  counter.show(counter.next(), counter.next()).show(counter.next(), counter.next());
  std::cout << std::make_pair(counter.next(), counter.next()).first << counter.next() << '\n';
  std::cout << std::pair<int, int>{rand(), rand()}.first << '\n';
}

template <typename Action>
void attempt(Action action) {
  try {
    const Counter counter;
    try {
      action();
    } catch (int number) {
      std::cout << number << '\n';
    } catch (const std::logic_error&) {
      throw;
    }
  } catch (const std::exception& error) {
    std::cout << error.what() << '\n';
  }
}

thread_local Counter of_thread;

}  // namespace

int main(int count, char**) {
  if (count > 1) throw std::runtime_error("nobody catches this");
  std::cout.precision(17);
  containers();
  draw(std::uniform_int_distribution<>(0, 1000));
  draw(std::uniform_real_distribution<>());
  draw(std::normal_distribution<>());
  draw(std::gamma_distribution<>(0.5));
  draw(std::poisson_distribution<>(40));
  order();
  attempt([] { throw 7; });
  attempt([] { std::stoi("x"); });
  attempt([] { std::vector<int>(3).at(5); });
  attempt([] { std::ifstream("absent").exceptions(std::ios::failbit); });
  attempt([] { std::filesystem::file_size("absent"); });
  attempt([] { std::rethrow_exception(std::make_exception_ptr(std::range_error("kept"))); });
  of_thread.next();
  attempt([] { std::async(std::launch::async, [] { throw of_thread.next(); }).get(); });
  double value = 0;
  std::istringstream("1.5e3x") >> value;
  std::ofstream("written") << value << ' ' << std::numeric_limits<long double>::epsilon();
}
