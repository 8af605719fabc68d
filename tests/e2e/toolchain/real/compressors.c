// SPDX-License-Identifier: Apache-2.0
// Prints what the libraries of `vcp-build library` make of standard input, and checks the way back.
#include <assert.h>
#include <bzlib.h>
#include <isa-l.h>
#include <libdeflate.h>
#include <lzma.h>
#include <stdio.h>
#include <string.h>
#include <zstd.h>

enum { kRoom = 1 << 20, kUsed = 600000 };
static unsigned char plain[kRoom], packed[kRoom], back[kRoom];
static size_t size;

static void show(const char* name, size_t packed_size) {
  assert(memcmp(plain, back, size) == 0);
  printf("%s %zu %x\n", name, packed_size, crc32_gzip_refl(0, packed, packed_size));
  memset(back, 0, size);
}

static void use_bzip2(void) {
  unsigned count = kRoom, room = kRoom;
  assert(BZ2_bzBuffToBuffCompress((char*)packed, &count, (char*)plain, size, 9, 0, 0) == BZ_OK);
  assert(BZ2_bzBuffToBuffDecompress((char*)back, &room, (char*)packed, count, 0, 0) == BZ_OK);
  show("bzip2", count);
}

static void use_liblzma(int level, lzma_check check) {
  const lzma_mt options = {.threads = 2, .block_size = 200000, .preset = level, .check = check};
  lzma_stream stream = {.next_in = plain, .avail_in = size, .next_out = packed, .avail_out = kRoom};
  assert(lzma_stream_encoder_mt(&stream, &options) == LZMA_OK);
  while (lzma_code(&stream, LZMA_FINISH) == LZMA_OK) continue;
  uint64_t limit = UINT64_MAX;
  size_t in = 0, out = 0;
  assert(lzma_stream_buffer_decode(&limit, 0, NULL, packed, &in, stream.total_out, back, &out,
                                   kRoom) == LZMA_OK);
  lzma_end(&stream);
  show("liblzma", in);
}

static void use_zstd(int level, int workers) {
  ZSTD_CCtx* context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level);
  assert(!ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_nbWorkers, workers)));
  const size_t count = ZSTD_compress2(context, packed, kRoom, plain, size);
  assert(ZSTD_decompress(back, kRoom, packed, count) == size);
  ZSTD_freeCCtx(context);
  show("zstd", count);
}

static void use_libdeflate(int level) {
  const size_t count =
      libdeflate_gzip_compress(libdeflate_alloc_compressor(level), plain, size, packed, kRoom);
  static struct inflate_state state;
  isal_inflate_init(&state);
  state.next_in = packed, state.avail_in = count, state.next_out = back, state.avail_out = kRoom;
  state.crc_flag = ISAL_GZIP;
  assert(isal_inflate(&state) == ISAL_DECOMP_OK);
  show("libdeflate", count);
}

static void use_isal(int level) {
  static struct isal_zstream stream;
  static unsigned char scratch[ISAL_DEF_LVL3_DEFAULT];
  isal_deflate_stateless_init(&stream);
  stream.next_in = plain, stream.avail_in = size, stream.next_out = packed;
  stream.avail_out = kRoom, stream.level = level;
  stream.level_buf = scratch, stream.level_buf_size = sizeof scratch;
  assert(isal_deflate_stateless(&stream) == COMP_OK);
  assert(libdeflate_deflate_decompress(libdeflate_alloc_decompressor(), packed, stream.total_out,
                                       back, size, NULL) == LIBDEFLATE_SUCCESS);
  show("isa-l", stream.total_out);
}

int main(void) {
  size = fread(plain, 1, kUsed, stdin);
  printf("%s %s %s %x\n", BZ2_bzlibVersion(), lzma_version_string(), ZSTD_versionString(),
         ISAL_VERSION);
  use_bzip2();
  use_liblzma(0, LZMA_CHECK_CRC32);
  use_liblzma(3, LZMA_CHECK_SHA256);
  use_liblzma(6, LZMA_CHECK_CRC64);
  for (int level = 1; level <= 17; level += 4) use_zstd(level, level % 8 == 1 ? 0 : 2);
  for (int level = 0; level <= 12; level += 2) use_libdeflate(level);
  for (int level = 0; level <= 3; ++level) use_isal(level);
}
