// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <gtest/gtest.h>

#include <string_view>

#include "checks/check.hpp"
#include "random_records.hpp"
#include "records/training/kept_round.hpp"
#include "records/webhooks.hpp"
#include "state/training/transcript.hpp"

/// Lists every kind of stored record, with functions to generate and to read each kind.
namespace vcp::server {

struct Nodes {
  static constexpr const char* kName = "node";
  static auto make(RandomRecords& records) { return records.make<model::Node>(); }
  static auto decode(std::string_view bytes) { return decode_node(bytes); }
};
struct Tasks {
  static constexpr const char* kName = "task";
  static auto make(RandomRecords& records) { return records.make<model::Task>(); }
  static auto decode(std::string_view bytes) { return decode_task(bytes); }
};
struct SetRecords {
  static constexpr const char* kName = "set";
  static auto make(RandomRecords& records) { return records.make<model::Set>(); }
  static auto decode(std::string_view bytes) { return decode_set(bytes); }
};
struct Tokens {
  static constexpr const char* kName = "token";
  static auto make(RandomRecords& records) { return records.make<Token>(); }
  static auto decode(std::string_view bytes) { return decode_token(bytes); }
};
struct Modules {
  static constexpr const char* kName = "module";
  static auto make(RandomRecords& records) { return records.make<Module>(); }
  static auto decode(std::string_view bytes) { return decode_module(bytes); }
};
struct Blobs {
  static constexpr const char* kName = "blob";
  static auto make(RandomRecords& records) { return records.make<Blob>(); }
  static auto decode(std::string_view bytes) { return decode_blob(bytes); }
};
struct Circuits {
  static constexpr const char* kName = "circuit";
  static auto make(RandomRecords& records) { return records.make<Circuit>(); }
  static auto decode(std::string_view bytes) { return decode_circuit(bytes); }
};
struct Answers {
  static constexpr const char* kName = "answer";
  static auto make(RandomRecords& records) { return records.make<IdempotencyRecord>(); }
  static auto decode(std::string_view bytes) { return decode_idempotency_record(bytes); }
};
struct ContentRecords {
  static constexpr const char* kName = "content";
  static auto make(RandomRecords& records) { return records.make<ContentRecord>(); }
  static auto decode(std::string_view bytes) { return decode_content(bytes); }
};
struct Counts {
  static constexpr const char* kName = "counts";
  static auto make(RandomRecords& records) { return records.make<EndedCounts>(); }
  static auto decode(std::string_view bytes) { return decode_counts(bytes); }
};
struct EventLists {
  static constexpr const char* kName = "events";
  static auto make(RandomRecords& records) { return records.make<Events>(); }
  static auto decode(std::string_view bytes) { return decode_events(bytes); }
};
struct FlJobRecords {
  static constexpr const char* kName = "fl_job";
  static auto make(RandomRecords& records) { return records.make<FlJob>(); }
  static auto decode(std::string_view bytes) { return decode_fl_job(bytes); }
};
struct FlUpdateRecords {
  static constexpr const char* kName = "fl_update";
  static auto make(RandomRecords& records) { return records.make<FlUpdate>(); }
  static auto decode(std::string_view bytes) { return decode_fl_update(bytes); }
};
struct FlRoundRecords {
  static constexpr const char* kName = "fl_round";
  static auto make(RandomRecords& records) { return records.make<FlRound>(); }
  static auto decode(std::string_view bytes) { return decode_fl_round(bytes); }
};
struct FlSiteRecords {
  static constexpr const char* kName = "fl_site";
  static auto make(RandomRecords& records) { return records.make<FlSite>(); }
  static auto decode(std::string_view bytes) { return decode_fl_site(bytes); }
};
struct FlEvaluationRecords {
  static constexpr const char* kName = "fl_evaluation";
  static auto make(RandomRecords& records) { return records.make<FlEvaluation>(); }
  static auto decode(std::string_view bytes) { return decode_fl_evaluation(bytes); }
};
struct SecureMessageRecords {
  static constexpr const char* kName = "secure_message";
  static auto make(RandomRecords& records) { return records.make<SecureMessage>(); }
  static auto decode(std::string_view bytes) { return decode_secure_message(bytes); }
};
struct FlKeptRoundRecords {
  static constexpr const char* kName = "fl_kept_round";
  static auto make(RandomRecords& records) { return records.make<FlKeptRound>(); }
  static auto decode(std::string_view bytes) { return decode_fl_kept_round(bytes); }
};
struct WebhookRecords {
  static constexpr const char* kName = "webhook";
  static auto make(RandomRecords& records) { return records.make<Webhook>(); }
  static auto decode(std::string_view bytes) { return decode_webhook(bytes); }
};
struct DeliveryRecords {
  static constexpr const char* kName = "delivery";
  static auto make(RandomRecords& records) { return records.make<Delivery>(); }
  static auto decode(std::string_view bytes) { return decode_delivery(bytes); }
};
struct TaggedSetRecords {
  static constexpr const char* kName = "tagged_set";
  static auto make(RandomRecords& records) { return records.make<TaggedSet>(); }
  static auto decode(std::string_view bytes) { return decode_tagged_set(bytes); }
};
struct CheckRecords {
  static constexpr const char* kName = "check";
  static auto make(RandomRecords& records) { return records.make<Check>(); }
  static auto decode(std::string_view bytes) { return decode_check(bytes); }
};

using RecordKinds =
    testing::Types<Nodes, Tasks, SetRecords, Tokens, Modules, Blobs, Circuits, Answers,
                   ContentRecords, Counts, EventLists, FlJobRecords, FlUpdateRecords,
                   FlRoundRecords, FlSiteRecords, FlEvaluationRecords, WebhookRecords,
                   DeliveryRecords, SecureMessageRecords, FlKeptRoundRecords, TaggedSetRecords,
                   CheckRecords>;

}  // namespace vcp::server
