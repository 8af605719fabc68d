# SPDX-License-Identifier: Apache-2.0
vcp_module(
  circuit
  SOURCES activation.cpp
          advice.cpp
          affine.cpp
          build.cpp
          call.cpp
          commitment.cpp
          compile.cpp
          constraints.cpp
          generator.cpp
          inference.cpp
          instructions.cpp
          linear.cpp
          loops.cpp
          lower.cpp
          machine.cpp
          manifest.cpp
          memory.cpp
          module.cpp
          network.cpp
          path_words.cpp
          range.cpp
          rows.cpp
          source_lines.cpp
          words.cpp
  LINKS base zk wasm
  PRIVATE fmt::fmt)
