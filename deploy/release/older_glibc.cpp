// SPDX-License-Identifier: Apache-2.0
// If they were built on Debian, libstdc++ and libgcc each call one function that glibc 2.34 lacks.
// The linker's option --wrap sends those calls here.
#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <span>

namespace {

struct Search {
  std::uintptr_t address = 0;
  std::uintptr_t unwind_table = 0;
};

int search_object(dl_phdr_info* object, std::size_t, void* data) {
  Search& search = *static_cast<Search*>(data);
  bool is_found = false;
  search.unwind_table = 0;
  for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_GNU_EH_FRAME) search.unwind_table = start;
    if (segment.p_type == PT_LOAD && search.address - start < segment.p_memsz) is_found = true;
  }
  return is_found ? 1 : 0;
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): the linker chooses these names

/// Finds the unwind table for an exception. On amd64, libgcc reads no other field of the result.
extern "C" int __wrap__dl_find_object(void* address, dl_find_object* result) {
  Search search{.address = reinterpret_cast<std::uintptr_t>(address)};
  if (::dl_iterate_phdr(search_object, &search) == 0) return -1;
  *result = {};
  result->dlfo_eh_frame = reinterpret_cast<void*>(search.unwind_table);
  return 0;
}

/// Serves std::random_device. Like glibc's function, it has no way to report an error.
extern "C" std::uint32_t __wrap_arc4random() {
  std::uint32_t number = 0;
  if (::getentropy(&number, sizeof number) != 0) std::abort();
  return number;
}

// NOLINTEND(readability-identifier-naming)
