// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cstddef>
#include <limits>
#include <vector>

#include "functions.hpp"
#include "vcp/base/big_endian.hpp"

namespace vcp::wasm::wasi {
namespace {

constexpr uint32_t kRealtime = 0;
constexpr uint32_t kMonotonic = 1;
constexpr uint32_t kMaxSubscriptions = 65'536;
constexpr uint32_t kClocks = 4;  // realtime, monotonic, process CPU, thread CPU

/// The ranges in which a running clock starts: 34 years and 13 days. Programs keep the seconds of
/// the date, and the milliseconds of the monotonic clock, in 32 bits.
constexpr uint64_t kRealtimeSpreadNs = uint64_t{1'000'000'000} << 30;
constexpr uint64_t kMonotonicSpreadNs = uint64_t{1} << 50;

/// Returns how far a clock is ahead of the ProgramClock. A running clock needs no state of its own,
/// because it adds only what follows from the seed and the gas count.
uint64_t clock_offset(Call& call, uint32_t clock) {
  const uint64_t start = clock == kRealtime ? ProgramClock::kRealtimeStartNs : 0;
  if (!call.invocation.running_clock) return start;
  if (clock != kRealtime && clock != kMonotonic) return call.gas_used();
  const auto& seed = call.invocation.seed;
  const uint64_t drawn = read_u64({reinterpret_cast<const char*>(seed.data()), seed.size()});
  const uint64_t spread = clock == kRealtime ? kRealtimeSpreadNs : kMonotonicSpreadNs;
  return start + (drawn % spread) + call.gas_used();
}

/// The memory layouts of preview 1's `subscription` and `event`.
struct Subscription {
  uint64_t userdata;
  uint8_t tag;
  std::array<uint8_t, 7> padding;
  uint32_t id;  // the clock id or the descriptor
  uint32_t padding2;
  uint64_t timeout;
  uint64_t precision;
  uint16_t flags;
  std::array<uint16_t, 3> padding3;
};
static_assert(sizeof(Subscription) == 48 && offsetof(Subscription, timeout) == 24);

struct Event {
  uint64_t userdata = 0;
  uint16_t error = 0;
  uint8_t type = 0;
  std::array<uint8_t, 5> padding{};
  uint64_t bytes = 0;
  uint64_t flags = 0;
};
static_assert(sizeof(Event) == 32 && std::has_unique_object_representations_v<Event>);

constexpr uint8_t kEventClock = 0;
constexpr uint8_t kEventRead = 1;
constexpr uint8_t kEventWrite = 2;
constexpr uint16_t kAbsoluteTime = 1;

/// Returns the time at which a clock subscription is due, on the ProgramClock.
uint64_t due_ns(Call& call, const Subscription& subscription) {
  if ((subscription.flags & kAbsoluteTime) != 0) {
    const uint64_t offset = clock_offset(call, subscription.id);
    return subscription.timeout > offset ? subscription.timeout - offset : 0;
  }
  const uint64_t now = call.wasi.clock.elapsed_ns();
  const uint64_t most = std::numeric_limits<uint64_t>::max() - now;
  return now + std::min(subscription.timeout, most);
}

/// Returns the event for a descriptor subscription. Descriptors are always ready.
Event descriptor_event(const Call& call, const Subscription& subscription) {
  Event event{.userdata = subscription.userdata, .type = subscription.tag};
  const int stream = stream_of(call, subscription.id);
  const auto* file = open_as<OpenFile>(call, subscription.id);
  const bool reads = subscription.tag == kEventRead;
  const bool allowed = file != nullptr ? reads || (file->rights & kRightWrite) != 0
                                       : stream >= 0 && reads == (stream == 0);
  if (!allowed) {
    event.error = static_cast<uint16_t>(Errno::bad_descriptor);
  } else if (!reads) {
    event.bytes = kChunkBytes;
  } else if (file == nullptr) {
    event.bytes = call.invocation.input.size() - call.wasi.input_position;
  } else {
    const uint64_t size = size_of(*file);
    event.bytes = size - std::min(size, file->position);
  }
  return event;
}

/// Collects the events that are ready now. If there are none, advances the program's clock to the
/// earliest timeout and collects the events due then.
Errno find_events(Call& call, const std::vector<Subscription>& subscriptions,
                  std::vector<Event>& events) {
  constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();
  std::vector<uint64_t> due(subscriptions.size(), kNever);
  for (std::size_t i = 0; i < subscriptions.size(); ++i) {
    const Subscription& subscription = subscriptions[i];
    if (subscription.tag > kEventWrite) return Errno::invalid;
    if (subscription.tag != kEventClock) {
      events.push_back(descriptor_event(call, subscription));
    } else if (subscription.id >= kClocks) {
      return Errno::invalid;
    } else {
      due[i] = due_ns(call, subscription);
    }
  }
  const uint64_t earliest = *std::ranges::min_element(due);
  const uint64_t now = events.empty() ? earliest : call.wasi.clock.elapsed_ns();
  call.wasi.clock.advance_to(now);
  for (std::size_t i = 0; i < subscriptions.size(); ++i) {
    if (subscriptions[i].tag == kEventClock && due[i] <= now) {
      events.push_back({.userdata = subscriptions[i].userdata, .type = kEventClock});
    }
  }
  return Errno::success;
}

}  // namespace

uint64_t realtime_ns(Call& call) {
  return clock_offset(call, kRealtime) + call.wasi.clock.elapsed_ns();
}

Errno clock_res_get(Call& call, uint32_t clock, uint32_t result) {
  if (clock >= kClocks) return Errno::invalid;
  return store_result(call, result, ProgramClock::kStepNs);
}

Errno clock_time_get(Call& call, uint32_t clock, uint64_t, uint32_t result) {
  if (clock >= kClocks) return Errno::invalid;
  call.note_clock_read();
  return store_result(call, result, clock_offset(call, clock) + call.wasi.clock.tick());
}

Errno random_get(Call& call, uint32_t buffer, uint32_t size) {
  if (!call.in_memory(buffer, size)) return Errno::fault;
  if (!call.charge(size)) return Errno::success;
  for (uint32_t done = 0; done < size && !call.stopped();) {
    const uint32_t count = std::min(kChunkBytes, size - done);
    char* const bytes = call.buffer_for(buffer + done, count).data();
    call.wasi.random.fill({reinterpret_cast<uint8_t*>(bytes), count});
    call.write(buffer + done, {bytes, count});
    done += count;
    call.check_time();
  }
  return Errno::success;
}

Errno poll_oneoff(Call& call, uint32_t in, uint32_t out, uint32_t count, uint32_t result) {
  if (count == 0 || count > kMaxSubscriptions) return Errno::invalid;
  const uint32_t bytes = count * uint32_t{sizeof(Subscription)};
  if (!call.in_memory(in, bytes) || !call.in_memory(out, uint64_t{count} * sizeof(Event))) {
    return Errno::fault;
  }
  if (!call.charge(bytes)) return Errno::success;
  std::vector<Subscription> subscriptions(count);
  std::memcpy(subscriptions.data(), call.read(in, bytes).data(), bytes);
  std::vector<Event> events;
  if (const Errno error = find_events(call, subscriptions, events); error != Errno::success) {
    return error;
  }
  call.write(out, {reinterpret_cast<const char*>(events.data()), events.size() * sizeof(Event)});
  return store_result(call, result, static_cast<uint32_t>(events.size()));
}

Errno sched_yield(Call&) { return Errno::success; }

}  // namespace vcp::wasm::wasi
