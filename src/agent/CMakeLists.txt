# SPDX-License-Identifier: Apache-2.0
vcp_module(
  agent
  SOURCES agent.cpp
          breaker.cpp
          contact.cpp
          deadline.cpp
          disk_cache.cpp
          fetcher.cpp
          http_link.cpp
          identity.cpp
          ledger.cpp
          live_log.cpp
          log_sharing.cpp
          look_ahead.cpp
          machine.cpp
          prove.cpp
          report_log.cpp
          reporter.cpp
          schedule.cpp
          sensors.cpp
          train.cpp
          wakeup.cpp
          wasm_execute.cpp
          wire.cpp
          workers.cpp
  LINKS base protocol zk wasm circom client
  PRIVATE spdlog::spdlog)
