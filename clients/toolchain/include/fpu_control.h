// SPDX-License-Identifier: Apache-2.0
// Solvers set the x87's precision to that of double, which on x86-64 does not affect double.
#pragma once

typedef unsigned short fpu_control_t;

#define _FPU_EXTENDED 0x300
#define _FPU_DOUBLE 0x200
#define _FPU_DEFAULT 0x37f
#define _FPU_GETCW(word) ((word) = _FPU_DEFAULT)
#define _FPU_SETCW(word) ((void)(word))
