# SPDX-License-Identifier: Apache-2.0
vcp_module(
  coordinator
  SOURCES backup.cpp beginning.cpp binding.cpp contents.cpp coordinator.cpp deletion.cpp event_log.cpp fl_jobs.cpp fl_nodes.cpp fl_records.cpp fl_rounds.cpp
          handover.cpp history.cpp kept_answers.cpp live_logs.cpp loop.cpp parts.cpp pool.cpp proof_check.cpp proofs.cpp receipt.cpp receipt_log.cpp records.cpp recount.cpp restored.cpp
          retention.cpp reuse.cpp sets.cpp stored.cpp stored_log.cpp tokens.cpp
          usage.cpp verification.cpp views.cpp writer.cpp written_files.cpp
  LINKS base protocol zk circuit fl log mesh store
  PUBLIC Boost::headers Threads::Threads
  PRIVATE spdlog::spdlog)
