// SPDX-License-Identifier: Apache-2.0
// Reads any bytes as each kind of stored record: what is accepted is read again from what `encode`
// makes of it.
#include "records/records.hpp"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "checks/check.hpp"
#include "records/invitation.hpp"
#include "records/training/kept_round.hpp"
#include "records/training/records.hpp"
#include "records/webhooks.hpp"
#include "state/tasks/resumable_states.hpp"
#include "state/training/transcript.hpp"

namespace {

using namespace vcp::server;

template <auto decode>
void read(std::string_view bytes) {
  const auto record = decode(bytes);
  if (!record) {
    if (record.error().code != vcp::Code::corrupt) std::abort();
    return;
  }
  const std::string written = encode(*record);
  const auto again = decode(written);
  if (!again || encode(*again) != written) std::abort();
}

constexpr std::array kReaders{
    &read<decode_node>,          &read<decode_task>,        &read<decode_token>,
    &read<decode_module>,        &read<decode_blob>,        &read<decode_idempotency_record>,
    &read<decode_content>,       &read<decode_counts>,      &read<decode_fl_job>,
    &read<decode_fl_update>,     &read<decode_fl_round>,    &read<decode_circuit>,
    &read<decode_invitation>,    &read<decode_fl_site>,     &read<decode_fl_evaluation>,
    &read<decode_webhook>,       &read<decode_delivery>,    &read<decode_secure_message>,
    &read<decode_fl_kept_round>, &read<decode_tagged_set>,  &read<decode_resumable>,
    &read<decode_check>,         &read<decode_checked_rows>};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  kReaders.at(data[0] % kReaders.size())(bytes.substr(1));
  return 0;
}
