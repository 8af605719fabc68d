# SPDX-License-Identifier: Apache-2.0
vcp_module(
  wasm2r1cs
  LINKS base zk wasm
  PRIVATE fmt::fmt)
