# SPDX-License-Identifier: Apache-2.0
vcp_module(circom LINKS base zk wasm)
