// SPDX-License-Identifier: Apache-2.0
#include "all_endpoints.hpp"

#include "rest/openapi/document.hpp"

namespace vcp::rest {

// Each of these is defined in a file of its feature's routes/ folder, next to its handlers.
void add_system_endpoints(Endpoints& endpoints);
void add_demand_endpoints(Endpoints& endpoints);
void add_usage_endpoints(Endpoints& endpoints);
void add_event_endpoints(Endpoints& endpoints);
void add_backup_endpoints(Endpoints& endpoints);
void add_node_endpoints(Endpoints& endpoints);
void add_invitation_endpoints(Endpoints& endpoints);
void add_installer_endpoints(Endpoints& endpoints);
void add_lease_endpoints(Endpoints& endpoints);
void add_result_batch_endpoints(Endpoints& endpoints);
void add_module_endpoints(Endpoints& endpoints);
void add_blob_endpoints(Endpoints& endpoints);
void add_submit_endpoints(Endpoints& endpoints);
void add_batch_endpoints(Endpoints& endpoints);
void add_task_endpoints(Endpoints& endpoints);
void add_waiting_endpoints(Endpoints& endpoints);
void add_task_file_endpoints(Endpoints& endpoints);
void add_task_checkpoint_endpoints(Endpoints& endpoints);
void add_partial_output_endpoints(Endpoints& endpoints);
void add_link_endpoints(Endpoints& endpoints);
void add_opening_endpoints(Endpoints& endpoints);
void add_task_event_endpoints(Endpoints& endpoints);
void add_timeline_endpoints(Endpoints& endpoints);
void add_receipt_endpoints(Endpoints& endpoints);
void add_explain_endpoints(Endpoints& endpoints);
void add_cancel_endpoints(Endpoints& endpoints);
void add_task_deletion_endpoints(Endpoints& endpoints);
void add_retry_endpoints(Endpoints& endpoints);
void add_result_endpoints(Endpoints& endpoints);
void add_set_endpoints(Endpoints& endpoints);
void add_set_retry_endpoints(Endpoints& endpoints);
void add_dependents_endpoints(Endpoints& endpoints);
void add_retry_advice_endpoints(Endpoints& endpoints);
void add_check_endpoints(Endpoints& endpoints);
void add_set_deletion_endpoints(Endpoints& endpoints);
void add_circuit_endpoints(Endpoints& endpoints);
void add_circuit_file_endpoints(Endpoints& endpoints);
void add_proof_endpoints(Endpoints& endpoints);
void add_fl_job_endpoints(Endpoints& endpoints);
void add_fl_model_endpoints(Endpoints& endpoints);
void add_fl_round_endpoints(Endpoints& endpoints);
void add_fl_receipt_endpoints(Endpoints& endpoints);
void add_fl_client_endpoints(Endpoints& endpoints);
void add_fl_evaluation_endpoints(Endpoints& endpoints);
void add_fl_secure_endpoints(Endpoints& endpoints);
void add_webhook_endpoints(Endpoints& endpoints);
void add_delivery_endpoints(Endpoints& endpoints);
void add_log_endpoints(Endpoints& endpoints);
void add_token_endpoints(Endpoints& endpoints);
void add_sign_in_endpoints(Endpoints& endpoints);

Endpoints all_endpoints(const Limits& limits) {
  Endpoints endpoints(limits);
  // The API reference lists the endpoints in this order.
  add_system_endpoints(endpoints);
  add_demand_endpoints(endpoints);
  add_usage_endpoints(endpoints);
  add_event_endpoints(endpoints);
  add_backup_endpoints(endpoints);
  add_node_endpoints(endpoints);
  add_invitation_endpoints(endpoints);
  add_installer_endpoints(endpoints);
  add_lease_endpoints(endpoints);
  add_result_batch_endpoints(endpoints);
  add_module_endpoints(endpoints);
  add_blob_endpoints(endpoints);
  add_submit_endpoints(endpoints);
  add_batch_endpoints(endpoints);
  add_task_endpoints(endpoints);
  add_waiting_endpoints(endpoints);
  add_task_file_endpoints(endpoints);
  add_task_checkpoint_endpoints(endpoints);
  add_partial_output_endpoints(endpoints);
  add_link_endpoints(endpoints);
  add_opening_endpoints(endpoints);
  add_task_event_endpoints(endpoints);
  add_timeline_endpoints(endpoints);
  add_receipt_endpoints(endpoints);
  add_explain_endpoints(endpoints);
  add_cancel_endpoints(endpoints);
  add_task_deletion_endpoints(endpoints);
  add_retry_endpoints(endpoints);
  add_result_endpoints(endpoints);
  add_set_endpoints(endpoints);
  add_set_retry_endpoints(endpoints);
  add_dependents_endpoints(endpoints);
  add_retry_advice_endpoints(endpoints);
  add_check_endpoints(endpoints);
  add_set_deletion_endpoints(endpoints);
  add_circuit_endpoints(endpoints);
  add_circuit_file_endpoints(endpoints);
  add_proof_endpoints(endpoints);
  add_fl_job_endpoints(endpoints);
  add_fl_model_endpoints(endpoints);
  add_fl_round_endpoints(endpoints);
  add_fl_receipt_endpoints(endpoints);
  add_fl_client_endpoints(endpoints);
  add_fl_evaluation_endpoints(endpoints);
  add_fl_secure_endpoints(endpoints);
  add_webhook_endpoints(endpoints);
  add_delivery_endpoints(endpoints);
  add_log_endpoints(endpoints);
  add_token_endpoints(endpoints);
  add_sign_in_endpoints(endpoints);
  add_common_schemas(endpoints);
  return endpoints;
}

}  // namespace vcp::rest
