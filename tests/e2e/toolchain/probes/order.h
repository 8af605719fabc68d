// SPDX-License-Identifier: Apache-2.0
// What the programs of order_programs.py call. Each draw, construction and destruction is printed.
#include <stdarg.h>
#include <stdio.h>

typedef struct {
  int a, b;
} Wide;
typedef struct {
  int a;
} One;

int state, spare, fuse, table[] = {5, 6, 7, 8};
double real, reals[4];
Wide wides[2];
One ones[2];

int d(int id) {
#ifdef __cplusplus
  if (--fuse == 0) throw id;
#endif
  printf(" %d", id);
  state = (state * 31 + id) % 1009;
  return wides[0].a = ones[0].a = state;
}
unsigned natural(int id) { return d(id); }
double fraction(int id) { return d(id) / 8.0; }
int* cell(int id) { return table + (d(id) & 3); }
int three(int a, int b, int c) { return (a + 3 * b + 7 * c) % 1009; }
int (*pointer)(int, int, int) = three;
int (*chosen(int a))(int, int, int) { return three; }
#define THREE(a, b) three(a, d(0), b)
int many(int count, ...) {
  va_list list;
  va_start(list, count);
  int result = three(va_arg(list, int), va_arg(list, int), count);
  va_end(list);
  return result;
}
Wide wide(int a, int b) {
  Wide result = {a, b};
  return result;
}
One one(int a) {
  One result = {a};
  return result;
}
int plain(Wide a, One b, int c) { return three(a.a - a.b, b.a, c); }

#ifndef __cplusplus
_Complex double both(int a) { return __builtin_complex(1.0 * a, 2.0 * a); }
int parts(_Complex double a, int b, _Complex double c) { return three(__imag__ a, b, __real__ c); }

void run(int (*body)(int)) {
  state = 0;
  printf(" = %d\n", body(3));
}
#else
#include <string>
#include <utility>
#include <vector>

int blocks;  // Counts allocations, which an exception must neither leak nor free twice.

struct T {
  int value;
  T(int a, int b) : value(three(a, b, 1)) { printf(" +%d", value); }
  T(const T& a, T b, int c) : T(a.value - b.value, c) {}
  explicit T(One a, int b = d(-1), int c = d(-2)) : T(a.a - b, c) {}
  T(const T& other) : value(other.value) { printf(" +%d", value); }
  ~T() { printf(" ~%d", value); }
  static void* operator new(size_t size) {
    ++blocks;
    return ::operator new(size);
  }
  static void operator delete(void* block) {
    --blocks;
    ::operator delete(block);
  }
  int method(int a, const T& b) const { return three(value, a, b.value); }
  virtual int overridable(One a, int b) { return a.a - b; }
  virtual int operator%(int a) { return a; }
  int operator()(int a, int b) const { return three(value, a, b); }
  int operator[](int a) const { return value - a; }
  T operator+(const T& other) const { return T(value, other.value); }
  template <class A>
  T operator<<(A a) const {
    return T(value, a);
  }
  template <class A>
  T operator<(const A& a) const {
    return T(value, a.value);
  }
  T& operator+=(const T& other) { return *this; }
};
T operator*(const T& a, int b) { return T(a.value, b); }
T operator>>(const T& a, const T& b) { return T(a.value, b.value); }
T operator&&(const T& a, const T& b) { return T(a.value, b.value); }
#define ROUND(a, b) T(a, b)
#define CURLY(a, b) \
  T { a, b }
template <class A, bool>
using Same = A;
template <class A>
A made(int a) {
  return A(A{d(-3), d(-4)}, A(d(-5), d(-6)), a);
}
auto member = &T::method;
T* lasting = new T(0, 0);
T& kept(int) { return *lasting; }

struct Derived : virtual T {
  T round, curly, preset = T(d(-7), d(-8));
  explicit Derived(int a) : T(d(-9), d(a)), curly{d(-10), d(-11)}, round(d(-12), d(-13)) {}
  int total() const {
    return [this] {
      d(value);
      d(-20);
      return three(d(round.value), d(-21), d(-22));
    }();
  }
};
struct Owner {
  T* object;
  explicit Owner(T* object) : object(object) {}
  ~Owner() { delete object; }
};
// These are only counted, as the members of a half-built structure are destroyed later than in GCC.
struct Counted {
  int value;
  Counted(const T& from) : value(from.value) { ++blocks; }
  ~Counted() { --blocks; }
};
struct Two {
  Counted a, b;
};
struct Tag {};

int quiet(int id) noexcept { return printf(" %d", id); }
int references(const int& a, const int& b) { return a - b; }
int values(T a, int b, const T& c) noexcept { return three(a.value, b, c.value); }
int defaults(int a, const T& b = T(d(-14), 1), int c = three(d(-15), d(-16), 1)) {
  return a - b.value;
}
int preset(int a, T b = T(d(-17), d(-19))) { return b.value; }
int owned(const Owner& a, int b, const Owner& c) { return a.object->value - d(b); }
int aggregate(const Two& a, T b) { return a.a.value - b.value; }
int listed(std::initializer_list<T> a, T b) { return a.begin()->value - b.value; }
Tag tag(int) { return {}; }
int tagged(Tag, int a, Tag) { return a; }
std::string text(int a) { return std::string(a & 31, 'x'); }
int length(std::string a, const std::string& b) { return three(a.size(), b.size(), 0); }
int sum(std::vector<int> a, int b) { return three(a[0], a[1], b); }
int emplaced(int a) {
  std::vector<T> all;
  all.emplace_back(d(a), d(-18));
  return all[0].value;
}

// Runs the body with an exception from its first draw, then from its second, and so on.
void run(int (*body)(int)) {
  for (int limit = 1; limit < 60; ++limit) {
    state = 0;
    fuse = limit;
    printf("\n");
    try {
      printf(" = %d", body(3));
    } catch (int) {
    }
    printf(" with %d", blocks);
    if (fuse > 0) break;
  }
}
#endif
