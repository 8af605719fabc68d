// SPDX-License-Identifier: Apache-2.0
// The compiler implements only setjmp and longjmp. No handler blocks its signal here, so there is
// no mask to restore.
#pragma once
#include_next <setjmp.h>

#define _setjmp setjmp
#define _longjmp longjmp
#define sigsetjmp(place, saves_mask) setjmp(place)
#define siglongjmp longjmp
