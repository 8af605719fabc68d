# SPDX-License-Identifier: Apache-2.0
find_package(Wasmtime REQUIRED)

vcp_module(
  wasm
  SOURCES artifact_store.cpp
          assembly_script.cpp
          beneath.cpp
          cache.cpp
          call.cpp
          child_process.cpp
          compiler.cpp
          compiler_child.cpp
          configuration.cpp
          constant.cpp
          data_segments.cpp
          engine.cpp
          execute.cpp
          file_tree.cpp
          foreign.cpp
          function_body.cpp
          inspect.cpp
          linear_memory.cpp
          module_info.cpp
          process_limits.cpp
          process_setup.cpp
          run.cpp
          scalar.cpp
          self_test.cpp
          session.cpp
          stack.cpp
          storage.cpp
          throws.cpp
          ticker.cpp
          trap.cpp
          tree_node.cpp
          wasi.cpp
          wasi_descriptors.cpp
          wasi_directories.cpp
          wasi_files.cpp
          wasi_host.cpp
          wasi_paths.cpp
          wasi_process.cpp
          wasi_signatures.cpp
          wasi_sockets.cpp
          wasi_state.cpp
          wasi_streams.cpp
          wasi_time.cpp
          wasi_tree.cpp
  LINKS base
  PRIVATE PkgConfig::SODIUM Wasmtime::Wasmtime spdlog::spdlog)
target_compile_definitions(vcp_wasm PRIVATE VCP_WASMTIME_VERSION="${Wasmtime_VERSION}"
                                            VCP_SANITIZED=${VCP_SANITIZED})
