# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Builds the interpreter with numpy, SciPy, pandas and scikit-learn. ../build sources this file.

# Lets Cython find the declarations of our SciPy, whose BLAS has `blas_int`.
use_our_scipy() {
  edit "s|^  '--include-dir', .*|& '--include-dir', '$work/scipy/build',|" sklearn/meson.build
  edit '/^scipy_has_blas_int = /,/^\)/c scipy_has_blas_int = true' sklearn/utils/meson.build
}

# The other modules are optimised for size, which saves time here and on each node.
optimise_inner_loops() {
  edit "s/install: true/override_options: ['optimization=2'], &/" \
    sklearn/{_loss,cluster,ensemble/_hist_gradient_boosting,linear_model,utils}/meson.build \
    sklearn/metrics/_pairwise_distances_reduction/meson.build
  edit "s/^  \['src\/.*\.cpp'\],/& override_options: ['optimization=2'],/" \
    sklearn/svm/meson.build
  edit s/optimization=3/optimization=2/ sklearn/tree/meson.build
}

# Callbacks listen on a socket for reports from other processes, of which there are none.
keep_callbacks_in_one_process() {
  edit 's/= open_listener\(message_consumer\)/= None, None/' sklearn/callback/_transport.py
  edit 's/if self._listener_address in _listeners:/if True:/' sklearn/callback/_transport.py
}

# The style sheets and the script of an estimator's HTML are frozen, so they are not in a folder.
read_html_as_resources() {
  edit 's/^from pathlib import Path/from importlib.resources import files/' sklearn/utils/_repr_html/estimator.py
  edit 's/Path\(__file__\).parent/files(__package__)/' sklearn/utils/_repr_html/estimator.py
}

edit_sklearn() {
  use_our_scipy
  optimise_inner_loops
  keep_callbacks_in_one_process
  read_html_as_resources
}

fetch_sklearn() {
  fetch_package sklearn:scikit_learn 1.10.0 e69db5781da26e02a7b626538ca35738036431239ca29b45ce7c37a9bdc2c219 \
    edit_sklearn
}

configure_sklearn() {
  configure_package sklearn -Doptimization=s
}

compile_sklearn() {
  local site=$target/sklearn/site
  # Some modules import generated declarations without depending on them, so those are made first.
  ninja -C sklearn/build -t targets all | sed -nE 's/^(sklearn[^:]*(\.px[di]|__init__\.py)):.*/\1/p' |
    xargs ninja -C sklearn/build
  compile_package sklearn
  rm -r "$site/sklearn/_build_utils"
  touch "$site/sklearn/externals/_numpydoc/__init__.py" # A frozen package needs this file.
  from_pypi install "$here/with_sklearn/requirements.txt" --only-binary :all: --no-compile --target "$site"
  # threadpoolctl looks for shared libraries with ctypes. There are none, and there is one thread.
  edit '/^    def _load_libraries\(/a \        return' "$site/threadpoolctl.py"
  edit 's/= ctypes.DEFAULT_MODE/= 0/' "$site/threadpoolctl.py"
}

# Compiles scikit-learn, which needs only the headers of numpy and SciPy.
build_sklearn() {
  once sklearn-source fetch_sklearn <(declare -f edit_sklearn use_our_scipy optimise_inner_loops \
    keep_callbacks_in_one_process read_html_as_resources)
  once sklearn-configure configure_sklearn steps/sklearn-source <(print_configuration)
  once sklearn compile_sklearn steps/{numpy-headers,sklearn-configure} scipy/build/scipy/*/cython_*.pxd \
    "$here"/with_numpy/{collect,isolate}.py "$here/with_sklearn/requirements.txt"
}

link_with_sklearn() {
  link_packages numpy scipy pandas sklearn
}

build_with_sklearn() {
  build_scipy
  build_pandas
  build_sklearn
  once "$module" link_with_sklearn "${scipy_inputs[@]}" "${pandas_inputs[@]}" steps/sklearn \
    "$here"/with_sklearn/library/*.py
}
