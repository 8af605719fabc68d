// SPDX-License-Identifier: Apache-2.0
// Byte functions as a beginner would write them. -DFUNCTION=NAME selects the one that `run` calls.
typedef unsigned char u8;
typedef unsigned long long u64;

static u8 input[256];
static u8 output[256];

static unsigned put(unsigned number) {
  for (int i = 0; i < 4; i++) output[i] = number >> 8 * i;
  return 4;
}

static unsigned fnv(const u8* bytes, unsigned size) {
  unsigned hash = 2166136261u;
  for (unsigned i = 0; i < size; i++) hash = (hash ^ bytes[i]) * 16777619u;
  return put(hash);
}

static unsigned crc32(const u8* bytes, unsigned size) {
  unsigned table[256];
  for (unsigned i = 0; i < 256; i++) {
    unsigned c = i;
    for (int k = 0; k < 8; k++) c = c & 1 ? 0xedb88320 ^ (c >> 1) : c >> 1;
    table[i] = c;
  }
  unsigned crc = ~0u;
  while (size--) crc = table[(crc ^ *bytes++) & 255] ^ (crc >> 8);
  return put(~crc);
}

static unsigned adler32(const u8* bytes, int size) {
  unsigned a = 1, b = 0;
  for (const u8* end = bytes + size; bytes != end; bytes++) {
    a = (a + *bytes) % 65521;
    b = (b + a) % 65521;
  }
  return put(b << 16 | a);
}

static unsigned murmur(const u8* bytes, int size) {
  unsigned hash = size;
  for (; size >= 4; bytes += 4, size -= 4) {
    unsigned word;
    __builtin_memcpy(&word, bytes, 4);
    hash = hash * 0x5bd1e995 ^ word;
  }
  switch (size) {
    case 3: hash ^= bytes[2] << 16;
    case 2: hash ^= bytes[1] << 8;
    case 1: hash ^= bytes[0];
  }
  return put(hash);
}

static unsigned length(const u8* bytes, unsigned size) {
  unsigned count = 0;
  while (bytes[count] != 0) count++;
  return put(count);
}

static unsigned compare_halves(const u8* bytes, unsigned size) {
  const u8* second = bytes + size / 2;
  for (unsigned i = 0; i < size / 2; i++) {
    if (bytes[i] != second[i]) return put(bytes[i] - second[i]);
  }
  return put(0);
}

static unsigned palindrome(const u8* bytes, int size) {
  for (int i = 0, j = size - 1; i < j; i++, j--) {
    if (bytes[i] != bytes[j]) return put(0);
  }
  return put(1);
}

static unsigned number(const u8* bytes, int size) {
  int i = 0, value = 0;
  while (i < size && bytes[i] == ' ') i++;
  for (; i < size && bytes[i] >= '0' && bytes[i] <= '9'; i++) value = value * 10 + bytes[i] - '0';
  return put(value);
}

static unsigned luhn(const u8* bytes, int size) {
  int sum = 0, doubled = 0;
  for (int i = size - 1; i >= 0; i--, doubled = !doubled) {
    int digit = (bytes[i] - '0') << doubled;
    sum += digit > 9 ? digit - 9 : digit;
  }
  return put(sum % 10 == 0);
}

static unsigned reverse(const u8* bytes, unsigned size) {
  for (unsigned i = 0; i < size; i++) output[i] = bytes[size - 1 - i];
  return size;
}

static unsigned only_digits(const u8* bytes, unsigned size) {
  unsigned count = 0;
  for (unsigned i = 0; i < size; i++) {
    if (bytes[i] >= '0' && bytes[i] <= '9') output[count++] = bytes[i];
  }
  return count;
}

static unsigned insertion_sort(const u8* bytes, int size) {
  for (int i = 0; i < size; i++) {
    int j = i;
    for (; j > 0 && output[j - 1] > bytes[i]; j--) output[j] = output[j - 1];
    output[j] = bytes[i];
  }
  return size;
}

static unsigned bubble_sort(const u8* bytes, int size) {
  for (int i = 0; i < size; i++) output[i] = bytes[i];
  for (int i = 0; i < size - 1; i++) {
    for (int j = 0; j < size - 1 - i; j++) {
      if (output[j] <= output[j + 1]) continue;
      u8 larger = output[j];
      output[j] = output[j + 1];
      output[j + 1] = larger;
    }
  }
  return size;
}

#define ROTATE(x, n) ((x) >> (n) | (x) << (32 - (n)))

static void compress(unsigned* state, const u8* block) {
  static const unsigned k[64] = {
      0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4,
      0xab1c5ed5, 0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe,
      0x9bdc06a7, 0xc19bf174, 0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f,
      0x4a7484aa, 0x5cb0a9dc, 0x76f988da, 0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7,
      0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967, 0x27b70a85, 0x2e1b2138, 0x4d2c6dfc,
      0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85, 0xa2bfe8a1, 0xa81a664b,
      0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070, 0x19a4c116,
      0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
      0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7,
      0xc67178f2};
  unsigned w[64], v[8];
  for (int i = 0; i < 16; i++, block += 4) {
    w[i] = (unsigned)block[0] << 24 | block[1] << 16 | block[2] << 8 | block[3];
  }
  for (int i = 16; i < 64; i++) {
    unsigned a = w[i - 15], b = w[i - 2];
    w[i] = w[i - 16] + (ROTATE(a, 7) ^ ROTATE(a, 18) ^ a >> 3) + w[i - 7] +
           (ROTATE(b, 17) ^ ROTATE(b, 19) ^ b >> 10);
  }
  for (int i = 0; i < 8; i++) v[i] = state[i];
  for (int i = 0; i < 64; i++) {
    unsigned a = v[0], e = v[4];
    unsigned first = v[7] + (ROTATE(e, 6) ^ ROTATE(e, 11) ^ ROTATE(e, 25)) +
                     ((e & v[5]) ^ (~e & v[6])) + k[i] + w[i];
    unsigned second = (ROTATE(a, 2) ^ ROTATE(a, 13) ^ ROTATE(a, 22)) +
                      ((a & v[1]) ^ (a & v[2]) ^ (v[1] & v[2]));
    v[7] = v[6], v[6] = v[5], v[5] = e, v[4] = v[3] + first;
    v[3] = v[2], v[2] = v[1], v[1] = a, v[0] = first + second;
  }
  for (int i = 0; i < 8; i++) state[i] += v[i];
}

static unsigned sha256(const u8* bytes, unsigned size) {
  unsigned state[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
                       0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
  u8 block[64];
  unsigned used = 0;
  for (unsigned i = 0; i < size; i++) {
    block[used++] = bytes[i];
    if (used == 64) {
      compress(state, block);
      used = 0;
    }
  }
  block[used++] = 0x80;
  if (used > 56) {
    while (used < 64) block[used++] = 0;
    compress(state, block);
    used = 0;
  }
  while (used < 56) block[used++] = 0;
  for (int i = 0; i < 8; i++) block[63 - i] = (u64)size * 8 >> 8 * i;
  compress(state, block);
  for (int i = 0; i < 32; i++) output[i] = state[i / 4] >> (24 - 8 * (i % 4));
  return 32;
}

__attribute__((export_name("alloc"))) void* alloc(unsigned size) { return input; }

__attribute__((export_name("run"))) u64 run(const u8* bytes, unsigned size) {
  return (u64)(unsigned)output << 32 | FUNCTION(bytes, size);
}
