// SPDX-License-Identifier: Apache-2.0
// Memory for the scheduler. A program's own malloc will not do, since it may take a lock.
#pragma once
#include <stddef.h>

void* __vcp_allocate(size_t alignment, size_t size);
void* __vcp_reallocate(void* block, size_t size);
void __vcp_release(void* block);
