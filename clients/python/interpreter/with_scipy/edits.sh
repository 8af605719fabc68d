# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Adapts SciPy's sources to the sandbox. The functions run in the top folder of its archive.
# ../build sources this file.

# Meson runs on this machine's Python, and must not look for this machine's libraries.
adapt_scipy_build() {
  edit "/^min_python_version/s/3.12/3.11/" meson.build
  edit "/^thread_dep/s/'threads'/''/
    s/(depends : \[_cython_tree), cython_shared_module/\1/" scipy/meson.build
  edit "/^threads_dep/s/'threads'/''/" subprojects/highs/meson.build
  edit "s/fallback: 'unknown',/command: ['echo', 'unknown'],/" subprojects/highs/highs/meson.build
  # Nothing about this machine may enter the interpreter.
  edit 's/@([A-Z]+_COMP_(CMD_ARRAY|ARGS|LINK_ARGS)|[A-Z]+_PCFILEDIR|BUILD_CPU[A-Z_]*|PYTHON_PATH)@//
    s/@PYTHON_VERSION@/'"$version/" scipy/__config__.py.in
}

# Each node must compile the module, so C++ and generated C are optimised for size, apart from the
# code in which programs spend their time.
choose_scipy_optimisation() {
  edit "s/^(cython_c_args|_f2py_c_args) = \[/&'-Os', /" scipy/meson.build
  edit "s/^duccfft_args = \[/&'-O2'/" scipy/fft/_duccfft/meson.build
  edit "s/_cpp_Wno_unneeded_internal_declaration,/& '-O2',/
    s/\['src\/distance_pybind.cpp'\],/& cpp_args: '-O2',/" scipy/spatial/meson.build
  # Boost would compute with long double, which is a hundred times slower than double here.
  edit "s/'-DBOOST_MATH_STANDALONE=1',/& '-DBOOST_MATH_PROMOTE_DOUBLE_POLICY=false',/" scipy/special/meson.build
}

# Compiles files that instantiate the same templates together, which is several times faster.
join_scipy_sources() {
  local highs=subprojects/highs/highs folder source joined
  for folder in io ipm/ipx lp_data mip presolve qpsolver simplex util; do
    source="^ *'($folder/[^/']+\.c(pp|c))'.*" joined=all_of_${folder#*/}.cpp
    sed -nE "s,$source,#include \"\1\",p" $highs/meson.build >"$highs/$joined"
    edit "\,$source,d; /^_srcs = /a '$joined'," $highs/meson.build
  done
  edit "s/^  install: true,/& override_options: ['unity=on', 'unity_size=8'],/" \
    scipy/io/_fast_matrix_market/meson.build
  # The files of this part have functions of the same name.
  edit "s/sources: \[/link_with: static_library('ryu', include_directories: '.', &/; s/^ +\],/]),/" \
    scipy/io/_fast_matrix_market/fast_matrix_market/dependencies/ryu/meson.build
}

# Makes `workers=` and `threads=` give their results on one thread.
remove_scipy_threads() {
  cp "$here/with_scipy/one_thread.h" subprojects/highs/highs
  cp "$here/with_scipy/one_thread.h" scipy/stats
  edit 's/"<(thread|mutex)>"/"one_thread.h"/' scipy/stats/_qmc_cy.pyx
  edit 's/#include <(thread|mutex|condition_variable)>/#include "one_thread.h"/' \
    subprojects/highs/highs/parallel/Highs{BinarySemaphore,SpinMutex,SplitDeque,TaskExecutor}.h \
    scipy/optimize/_highspy/highs_options.cpp
  edit 's/initialize\(numThreads\)/initialize(1)/' subprojects/highs/highs/parallel/HighsParallel.h
  edit 's/options_.threads != 0 && max_threads != options_.threads/false/' subprojects/highs/highs/lp_data/Highs.cpp

  local matrix_market=scipy/io/_fast_matrix_market/fast_matrix_market/include/fast_matrix_market
  edit '/_body_threads/d; s/if \((threads|options.parallel_ok .*)\) \{/if (false) {/' \
    $matrix_market/{read,write}_body.hpp
  edit 's/#include <future>/#include <functional>/; s/is_ready\(std::future<R>/is_ready(R/
    s/std::future_status::ready/0/; s/std::chrono::seconds\(0\)//' $matrix_market/fast_matrix_market.hpp

  edit "s/^fft_deps = /duccfft_args += '-DDUCC0_NO_LOWLEVEL_THREADING'\n&/" scipy/fft/_duccfft/meson.build
  edit "s/'-DBOOST_MATH_STANDALONE=1',/& '-DBOOST_MATH_DISABLE_THREADS',/" scipy/special/meson.build
  # SuperLU takes the interpreter's lock back with numpy's macros, which do nothing without threads.
  edit 's/^(#define SLU_BEGIN_THREADS) .*/\1/' scipy/sparse/linalg/_dsolve/_superluobject.h
  edit 's/n_jobs = min\(n, n_jobs\)/n_jobs = 1/; /py_safe_once_flag/d
    s/py_safe_call_once.*/if self._python_tree is None: init_pytree(self_v)/' scipy/spatial/_ckdtree.pyx
  edit '/^ +from multiprocessing import \($/,/# user supplies a number/d
    s/self.pool = get_context.*/self._mapfunc = lambda *arguments: list(map(*arguments))/
    /self._mapfunc = self.pool.map$|self._own_pool = True$/d' scipy/_lib/_util.py
}

# SciPy passes the addresses of arrays to its own C functions with ctypes, which cannot work here.
remove_scipy_ctypes() {
  edit '/^# Ctypes declarations/,$c sine_ctypes = None' scipy/_lib/_ccallback_c.pyx # The tests of quad import it.
  edit 's/^import ctypes/from ._address import Address/; s/^(PyCFuncPtr =).*/\1 ()/
    s/(isinstance\(user_data,) ctypes.c_void_p/\1 Address/; s/= _get_ctypes_data\(user_data\)/= user_data.value/' \
    scipy/_lib/_ccallback.py
  edit 's/^import ctypes/from scipy._lib._address import Address/
    s/(np.array\(.*\)).ctypes.data_as\(ctypes.c_void_p\)/Address(\1)/' scipy/stats/_continuous_distns.py
  edit 's/if \((cfuncptr_type == NULL|PyObject_TypeCheck\(func, .*cfuncptr_type\))\)/if (0)/' \
    scipy/integrate/__quadpack.h
  edit 's/^import ctypes/import sys/; s/int\(ctypes.c_ulong.* 2\)\)/sys.maxsize)/' scipy/io/arff/_arffread.py
}

# Corrects mismatches of types that processors forgive, but WebAssembly does not.
correct_scipy_types() {
  # Python passes one more argument than these functions declare.
  edit 's/(pickle_\(BackendState|get_[a-z]+\(Function) \* self/&, void */' scipy/_lib/_uarray/_uarray_dispatch.cxx
  # These numbers have 64 bits.
  edit '/Py_BuildValue/s/"\(i,i\)"/"(n,n)"/' scipy/sparse/linalg/_dsolve/_superluobject.c
  # Declarations and definitions disagree on whether these functions return a value.
  edit 's/^CBLAS_INT$/void/' scipy/linalg/src/_common_array_utils.hh
  edit 's/int_t (mc64[ai]d_)/void \1/' scipy/sparse/linalg/_dsolve/SuperLU/SRC/?ldperm.c
  # These pass the lengths of strings, which our LAPACK does not take.
  edit '/&info,1,1\)/{s/,1,1\)/)/; n; s/,F_INT,F_INT *$//}' scipy/linalg/flapack_gen.pyf.src
  edit '/BLAS_FUNC\(dlagtm\)/s/, (int|1)\);/);/' scipy/optimize/_trlib/trlib_private.h
  # In our C library, such a constant and int64_t are different types of the same size.
  edit 's/INT64_C\(0\)/std::int64_t(0)/' \
    subprojects/boost_math/math/include/boost/math/distributions/{hypergeometric,detail/hypergeometric_cdf}.hpp
}

edit_scipy() {
  adapt_scipy_build
  choose_scipy_optimisation
  join_scipy_sources
  remove_scipy_threads
  remove_scipy_ctypes
  correct_scipy_types
  # seterr must say that it cannot report every error.
  edit 's/^import numpy as np/&\nfrom scipy.special._float_flags import warn_about_flags/
    s/^    for error, action in kwargs.items/    warn_about_flags(kwargs)\n&/' scipy/special/_ufuncs_extra_code.pxi
  # There is only one rounding mode, so fesetround refuses these.
  edit 's/^#include <fenv.h>/&\n#define FE_UPWARD -1\n#define FE_DOWNWARD -1/' scipy/special/_round.h
  # SuperLU's statistics would time each phase, and nothing reads them.
  edit "s/^_superlu_lib_c_args = \[/&'-DNO_TIMER=1', /" scipy/sparse/linalg/_dsolve/meson.build
  # Files cannot be mapped into memory, and a task may have no place for a temporary one.
  edit '/^import mmap/d; s/self.use_mmap = mmap/self.use_mmap = False/' scipy/io/_netcdf.py
  edit 's/importlib.resources.as_file\(_npzfile\)/_npzfile.open("rb")/; s/(dns =) (np.load\(f\))/\1 dict(\2)/' \
    scipy/stats/_sobol.pyx
}
