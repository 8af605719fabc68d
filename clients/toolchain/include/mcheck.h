// SPDX-License-Identifier: Apache-2.0
// These do nothing on Linux either, unless a library for debugging is preloaded.
#pragma once

static __inline__ void mtrace(void) {}
static __inline__ void muntrace(void) {}
