// SPDX-License-Identifier: Apache-2.0
#include "commands.hpp"

#include "training/editor.hpp"
#include "vcp/base/try.hpp"

namespace vcp::server {

namespace {

Result<> check_masked_file(const SecureProgress& progress, const SecureMessage& message,
                           const std::optional<StoredFile>& file) {
  if (file.has_value() != (message.step == SecureStep::upload && !progress.evaluating)) {
    return fail(Code::invalid, file ? "this step takes no file" : "this step needs a masked file");
  }
  if (!file) return {};
  if (file->size != progress.upload_bytes) {
    return fail(Code::invalid, "a masked update of this model has " +
                                   std::to_string(progress.upload_bytes) + " bytes");
  }
  if (message.body.starts_with(file->digest.view())) return {};
  return fail(Code::invalid, "the masked update does not have the hash that the client signed");
}

}  // namespace

Result<> AcceptSecureMessage::run(Transaction& transaction) const {
  VCP_TRY_ASSIGN(FlJobEditor editor, FlJobEditor::open(transaction, id));
  const FlJobEntry& entry = editor.entry();
  VCP_TRY(check_attempt(*entry.job, attempt));
  if (entry.transcript.contains(message)) return {};
  VCP_TRY(entry.transcript.check(*entry.job, message));
  VCP_TRY(check_masked_file(*entry.job->secure, message, file));
  editor.note_claim(record_epsilon);
  editor.add_message(message, file);
  return {};
}

Result<> check_has_charter(const FlJob& job) {
  if (!job.terms.secure) return fail(Code::conflict, "the job does not use secure aggregation");
  if (!job.secure) return fail(Code::conflict, "the job has no charter until it has a model");
  return {};
}

Result<> check_attempt(const FlJob& job, std::uint64_t attempt) {
  VCP_TRY(check_has_charter(job));
  if (!job.is_collecting()) {
    return fail(Code::conflict, "the job is " + std::string(to_string(job.state)));
  }
  if (attempt == job.secure->attempt) return {};
  return fail(Code::conflict, "the job is at attempt " + std::to_string(job.secure->attempt));
}

}  // namespace vcp::server
