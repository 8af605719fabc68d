# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds the interpreter with numpy and pandas. ../build sources this file.

# pandas looks for pytz when it is imported, which here is before a task can bring that package.
look_for_pytz_later() {
  sed -i -E '/^pytz = /c from sys import modules
    /utc_pytz =/d
    s/utc_pytz (.*) utc_pytz/pytz \1 modules["pytz"].UTC/
    s/pytz is (not )?None/modules.get("pytz") is \1None/
    s/pytz(\.tzinfo\.|\.timezone\(str)/modules["pytz"]\1/' pandas/_libs/tslibs/timezones.pyx
}

# pandas has changed copies of some of numpy's functions, and here both are in one program.
rename_copies() {
  local name
  for name in add_minutes_to_datetimestruct get_datetime{_metadata_from_dtype,struct_days} is_leapyear; do
    sed -i "1i #define $name pandas_$name" pandas/_libs/src/{,vendored/numpy/}datetime/*.c
  done
}

edit_pandas() {
  # The archive knows its version, and numpy's headers are ours instead of this machine's.
  sed -i '/^import versioneer/d' generate_version.py
  sed -i "/^incdir_numpy/,/^).stdout/c incdir_numpy = ['$work/numpy/numpy/_core/include', '$work/numpy/build/numpy/_core']" \
    pandas/meson.build
  mkdir numpy && cp "$work"/numpy/numpy/*.pxd numpy # for Cython
  # numpy's Meson fails on subprojects. This one has only headers.
  mv subprojects/fast_float-*/include pandas/_libs/fast_float
  sed -i "/^fast_float = /d; /^fast_float_dep/s/= .*/= declare_dependency(include_directories: 'fast_float')/" \
    pandas/_libs/meson.build
  look_for_pytz_later
  rename_copies
}

fetch_pandas() {
  fetch_package pandas 3.1.2 66c6613dbc2b5e47c1e716d8b74e78849e19ec8ef61b60d4752e725bf61e758b edit_pandas
}

# Optimising for size saves time here and on each node, which must compile the module.
configure_pandas() {
  configure_package pandas -D{c,cpp}_args=-Os
}

compile_pandas() {
  compile_package pandas
  sed -i 's/__file__/""/' "$target/pandas/site/pandas/util/_tester.py" # Frozen modules have no file.
  from_pypi install "$here/with_pandas/requirements.txt" --only-binary :all: --no-compile \
    --target "$target/pandas/site"
}

# Compiles pandas after numpy, and sets $pandas_inputs to the files that an interpreter depends on.
build_pandas() {
  once pandas-source fetch_pandas <(declare -f edit_pandas look_for_pytz_later rename_copies)
  once pandas-configure configure_pandas steps/pandas-source <(print_configuration)
  once pandas compile_pandas steps/{numpy-headers,pandas-configure} "$here"/with_numpy/{collect,isolate}.py \
    "$here/with_pandas/requirements.txt"
  pandas_inputs=(steps/pandas "$here"/with_pandas/{*.sh,library*/*.py})
}

link_with_pandas() {
  link_packages numpy pandas
}

build_with_pandas() {
  build_numpy
  build_pandas
  once "$module" link_with_pandas "${numpy_inputs[@]}" "${pandas_inputs[@]}"
}
