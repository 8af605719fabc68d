// SPDX-License-Identifier: Apache-2.0
// Throws in the way that its argument names, and prints what happens.
#include <any>
#include <csetjmp>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace {

struct Loud {
  const char* name;
  ~Loud() { std::cout << '~' << name << std::uncaught_exceptions() << ' '; }
};

struct Refusal : std::runtime_error {
  using runtime_error::runtime_error;
};

[[gnu::noinline]] void refuse(const char* why) {
  const Loud local{"inner"};
  throw Refusal(why);
}

void report(void (*action)()) {
  try {
    action();
    std::cout << "nothing\n";
  } catch (const std::ios::failure&) {
    std::cout << "failure\n";
  } catch (const std::filesystem::filesystem_error& error) {
    std::cout << "filesystem_error " << error.path1() << '\n';
  } catch (const std::logic_error& error) {
    std::cout << "logic_error " << error.what() << '\n';
  } catch (const std::bad_alloc&) {
    std::cout << "bad_alloc\n";
  } catch (const std::bad_cast&) {
    std::cout << "bad_cast\n";
  } catch (const std::exception& error) {
    std::cout << "exception " << error.what() << '\n';
  } catch (int number) {
    std::cout << "int " << number << '\n';
  }
}

void own() {
  report([] {
    const Loud local{"outer"};
    refuse("across");
  });
  report([] {
    try {
      throw 7;
    } catch (...) {
      std::cout << "again ";
      throw;
    }
  });
  report([] { std::rethrow_exception(std::make_exception_ptr(Refusal("kept"))); });
  report([] {
    try {
      refuse("nested");
    } catch (const Refusal&) {
      try {
        std::throw_with_nested(std::domain_error("wrapper"));
      } catch (const std::domain_error& error) {
        std::rethrow_if_nested(error);
      }
    }
  });
}

struct BrokenBuffer : std::streambuf {
  int_type overflow(int_type) override { throw Refusal("buffer"); }
};

void library() {
  report([] { std::cout << std::stoi("x"); });
  report([] { std::cout << std::stoi("99999999999"); });
  report([] { std::cout << std::vector<int>(2).at(2); });
  report([] { std::cout << std::any_cast<int>(std::any(1.5)); });
  report([] { std::cout << static_cast<void*>(new char[1U << 30U]); });
  report([] {
    std::istringstream text("x");
    text.exceptions(std::ios::failbit);
    int number = 0;
    text >> number;
  });
  report([] {
    std::ifstream file;
    file.exceptions(std::ios::failbit);
    file.open("absent");
  });
  report([] { std::cout << std::filesystem::file_size("absent"); });
  report([] {  // Here it is the library that catches.
    BrokenBuffer buffer;
    std::ostream stream(&buffer);
    stream << 1;
    std::cout << stream.bad() << ' ';
  });
}

void streams() {
  long double number = 0;
  std::cin >> number;
  std::ofstream("/out/twice") << 2 * number << '\n';
  std::cout << std::ifstream("/out/twice").rdbuf();
}

void jump() {
  static std::jmp_buf place;
  if (setjmp(place) == 0) report([] { std::longjmp(place, 1); });
  std::cout << "jumped\n";
}

std::uint32_t state = 1;

[[gnu::noinline]] void stir() {
  for (int i = 0; i < 300; ++i) state = state * 1664525 + 1013904223 + (state >> 9U);
}

struct Stirring {
  ~Stirring() { stir(); }
};

[[gnu::noinline]] void descend(int depth) {
  const Stirring local;
  for (int i = 0; i < 4; ++i) stir();
  if (depth == 0) throw Refusal(std::to_string(state));
  try {
    descend(depth - 1);
  } catch (const Refusal& refusal) {
    stir();
    state += std::stoul(refusal.what());
    throw;
  }
}

// Spends its time before throws, in destructors and in handlers, so that pauses fall into each.
// Those that meet an exception save no state, and must leave the program as it was.
void work() {
  for (int round = 0; round < 100; ++round) report([] { descend(5); });
}

const bool has_started = std::getenv("EARLY") ? throw Refusal("before main") : true;

}  // namespace

int main(int, char** arguments) {
  const std::map<std::string, void (*)()> cases = {
      {"own", own},   {"library", library}, {"streams", streams},
      {"jump", jump}, {"work", work},       {"uncaught", [] { refuse("no way"); }}};
  cases.at(arguments[1])();
  return has_started ? 0 : 1;
}
