// SPDX-License-Identifier: Apache-2.0
// Draws in several arguments, as simulations do. age() is defined in another file.
#include <complex>
#include <iostream>
#include <map>
#include <memory>
#include <random>
#include <sstream>
#include <tuple>
#include <vector>

int age();
std::mt19937 engine(1);
std::uniform_int_distribution<int> die(1, 99);

struct Read {
  Read(std::string name, int start, int length = age()) {
    std::cout << name << ' ' << start << ' ' << length << '\n';
  }
  Read(std::unique_ptr<int> moved, int value) : Read(std::to_string(age()), value + age()) {}
};
struct Aged {
  Aged(int least) : years(least + age()) {}
  int years;
};
struct Couple {
  Couple(Aged a, Aged b) { std::cout << a.years << ' ' << b.years << '\n'; }
};

std::string word(std::istream& in) {
  std::string text;
  in >> text;
  return text;
}

int main() {
  std::istringstream in("one two three four five six");
  Read first(word(in), die(engine), die(engine)), second{word(in), age()};
  std::cout << word(in) + "-" + word(in) << std::pair<char, char>(in.get(), in.get()).first;
  std::make_shared<Read>("shared", age(), age());
  auto owner = std::make_unique<int>(5);
  Read third(std::move(owner), *owner);
  std::vector<Couple>().emplace_back(1, 2);
  std::cout << std::get<0>(std::make_tuple(age(), die(engine), age()))
            << std::complex<double>(age(), age()) - std::complex<double>{1.0 * age(), 1.0 * age()};
  std::map<int, int> ages{{age(), age()}, std::pair<int, int>(age(), age())};
  ages.insert({age(), age()});
  for (auto [a, b] : ages) std::cout << ' ' << a << ' ' << b;
  try {
    throw Read(std::string(age(), 'x'), age());
  } catch (const Read&) {
  }
#line 3 "grammar.y"
  Couple round(age(), age()), curly{age(), age()};
}
