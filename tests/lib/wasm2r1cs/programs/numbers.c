// SPDX-License-Identifier: Apache-2.0
// Small functions as a beginner would write them, not tuned for circuits. Each takes two integers.
#define EXPORT(name) __attribute__((export_name(#name))) name

static const int days[12] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
static const int primes[16] = {2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53};
static const int grid[3][5] = {{1, 2, 3, 4, 5}, {9, 8, 7, 6, 5}, {4, 4, 0, 1, 7}};

// --- Indexes ---

int EXPORT(days_in_month)(int month, int year) {
  if (month < 1 || month > 12) return 0;
  return days[month - 1] + (month == 2 && year % 4 == 0);
}

int EXPORT(clamp)(int i, int unused) {
  if (i < 0) i = 0;
  if (i > 11) i = 11;
  return days[i];
}

int EXPORT(clamp_month)(int month, int unused) {
  return days[(month < 1 ? 1 : month > 12 ? 12 : month) - 1];
}

int EXPORT(clamp_around_zero)(int i, int unused) {
  if (i > 5) i = 5;
  if (i < -5) i = -5;
  return days[i + 5];
}

int EXPORT(minimum)(unsigned i, int unused) { return days[i < 11 ? i : 11]; }

int EXPORT(minimum_of_two)(unsigned i, unsigned j) {
  j &= 7;
  return days[i < j ? i : j];
}

int EXPORT(or_first)(int i, int unused) { return days[i >= 0 && i < 12 ? i : 0]; }

int EXPORT(below_other)(int i, int n) {
  if (n > 12 || i < 0 || i >= n) return -1;
  return days[i];
}

int EXPORT(cell)(int row, int column) {
  if (row < 0 || row >= 3 || column < 0 || column >= 5) return -1;
  return grid[row][column];
}

int EXPORT(modulo)(int i, int unused) { return days[(i % 12 + 12) % 12]; }

int EXPORT(absolute)(int i, int unused) {
  if (i < -11 || i > 11) return 0;
  return days[i < 0 ? -i : i];
}

int EXPORT(tens)(int score, int unused) {
  if (score < 0 || score > 100) return -1;
  return primes[score / 10];
}

int EXPORT(wide_index)(int a, int b) {
  long long i = (long long)a + b;
  return i < 2 || i > 13 ? 0 : days[i - 2];
}

int EXPORT(letter)(int c, int unused) {
  static const char points[] = "13321424185131134111144849";
  if (c >= 'A' && c <= 'Z') c += 'a' - 'A';
  if (c < 'a' || c > 'z') return 0;
  return points[c - 'a'] - '0';
}

static __attribute__((noinline)) int is_month(int month) { return month >= 1 && month <= 12; }
int EXPORT(checked_elsewhere)(int month, int unused) { return is_month(month) ? days[month - 1] : 0; }

int EXPORT(trap_outside)(int i, int unused) {
  if (i < 0 || i >= 12) __builtin_trap();
  return days[i];
}

int EXPORT(store_checked)(int i, int j) {
  int counts[6] = {1, 2, 3, 4, 5, 6};
  if (i >= 0 && i < 6) counts[i] += 10;
  return j >= 0 && j < 6 ? counts[j] : counts[0];
}

// --- Loops ---

unsigned EXPORT(repeat)(unsigned x, unsigned n) {
  for (unsigned i = 0; i < n; i++) x = x * 5 + (x >> 31);
  return x;
}

int EXPORT(days_before)(int month, int unused) {
  if (month > 12) month = 12;
  int sum = 0;
  for (int i = 0; i < month; i++) sum += days[i];
  return sum;
}

int EXPORT(days_between)(int from, int to) {
  if (from < 0 || to > 12) return -1;
  int sum = 0;
  for (int i = from; i < to; i++) sum += days[i];
  return sum;
}

int EXPORT(backwards)(int n, int unused) {
  if (n < 0 || n > 12) return -1;
  int sum = 0;
  while (n-- > 0) sum = sum * 3 + days[n];
  return sum;
}

unsigned EXPORT(gcd)(unsigned a, unsigned b) {
  while (b != 0) {
    unsigned rest = a % b;
    a = b;
    b = rest;
  }
  return a;
}

unsigned EXPORT(fibonacci)(int n, int unused) {
  unsigned a = 0, b = 1;
  for (int i = 0; i < n; i++) {
    unsigned next = a + b;
    a = b;
    b = next;
  }
  return a;
}

unsigned EXPORT(power)(unsigned base, unsigned exponent) {
  unsigned result = 1;
  for (; exponent != 0; exponent >>= 1, base *= base) {
    if (exponent & 1) result *= base;
  }
  return result;
}

int EXPORT(luhn)(unsigned number, int unused) {
  static const int doubled[10] = {0, 2, 4, 6, 8, 1, 3, 5, 7, 9};
  int sum = 0;
  for (int i = 0; number > 0; i++, number /= 10) sum += i % 2 ? doubled[number % 10] : number % 10;
  return sum % 10 == 0;
}

int EXPORT(binary_search)(int key, int unused) {
  int low = 0, high = 15;
  while (low <= high) {
    int middle = low + (high - low) / 2;
    if (primes[middle] == key) return middle;
    if (primes[middle] < key) low = middle + 1;
    else high = middle - 1;
  }
  return -1;
}

int EXPORT(lower_bound)(int key, int unused) {
  unsigned low = 0, high = 16;
  while (low < high) {
    unsigned middle = (low + high) / 2;
    if (primes[middle] < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

int EXPORT(triangle)(int n, int x) {
  for (int i = 0; i < n; i++) {
    for (int j = 0; j < i; j++) x = x * 3 + j;
  }
  return x;
}

int EXPORT(is_prime)(int n, int unused) {
  if (n < 2) return 0;
  for (int d = 2; d * d <= n; d++) {
    if (n % d == 0) return 0;
  }
  return 1;
}

int EXPORT(first_square_above)(int x, int unused) {
  for (int i = 0; i < 100; i++) {
    if (i * i > x) return i;
  }
  return -1;
}

int EXPORT(factorial)(int n, int unused) {
  if (n < 2 || n > 12) return 1;
  return n * factorial(n - 1, 0) % 1000;
}

int EXPORT(hundreds)(int n, int x) {
  if (n > 200) n = 200;
  for (int i = 0; i < n; i++) x = x * 3 + i;
  return x;
}
