// SPDX-License-Identifier: Apache-2.0
// The members of the server's responses that the page uses. /openapi.json has their
// full schemas. Only scripts/check-web reads this file.

declare namespace Api {
  interface List<Item> {
    items: Item[];
    next_cursor: string | null;
  }

  interface Problem {
    detail: string;
    errors?: { pointer: string; detail: string }[];
  }

  interface WhoAmI {
    token_id: string | null;
    expires_at: string | null;
    role: string;
    owner: string;
  }

  interface Statistics {
    total_tasks: number;
    total_nodes: number;
    healthy_nodes: number;
    pending_tasks: number;
    running_tasks: number;
    completed_tasks: number;
    failed_tasks: number;
    total_compute_capacity: number;
    nodes_on_probation: number;
  }

  interface History {
    from: string;
    interval_ms: number;
    intervals: {
      completed: number;
      failed: number;
      mean_wait_ms: number;
      longest_wait_ms: number;
    }[];
  }

  interface Module {
    module_id: string;
    name?: string;
    created_at: string;
    abi: "wasi-command" | "reactor" | "scalar";
    size: number;
    owner?: string;
    published?: boolean;
    imports: string[];
    functions: Record<string, string>;
  }

  interface Leader {
    url: string;
    since: string;
  }

  interface Health {
    version: string;
    authority?: string;
    witnesses?: Witness[];
  }

  interface Witness {
    name: string;
    up: boolean;
    alarm: boolean;
    forgot: boolean;
    cosigned_leaves: number;
  }

  interface Usage {
    owner: string;
    stored_bytes: number;
    objects: number;
    active_tasks: number;
    weight: number;
    max_stored_bytes: number | null;
    max_objects: number | null;
    max_pending: number | null;
    max_running: number | null;
    max_fl_jobs: number | null;
  }

  interface Token {
    token_id: string;
    role: string;
    owner: string;
    name: string;
    created_at: string;
    expires_at: string | null;
    parent_id?: string;
    node_id?: string;
    fl?: { client_id: string };
  }

  interface Invitation {
    invitation_id: string;
    status: string;
    owner: string;
    name: string;
    max_nodes: number;
    joined: number;
    expires_at: string;
    /** This and the following members appear only when the invitation is created. */
    secret: string;
    link?: string;
    command: string;
  }

  interface Webhook {
    webhook_id: string;
    owner: string;
    name: string;
    url: string;
    events: string[];
    tags: Record<string, string>;
    set_tasks: boolean;
    status: string;
    reason: string | null;
    created_at: string;
    pending: number;
    delivered: number;
    failed: number;
    dropped: number;
    last_attempt: DeliveryAttempt | null;
  }

  interface Delivery {
    delivery_id: string;
    type: string;
    status: string;
    created_at: string;
    next_attempt_at: string | null;
    attempts: DeliveryAttempt[];
    payload: object;
  }

  interface DeliveryAttempt {
    at: string;
    duration_ms: number;
    response_status: number | null;
    error: string | null;
  }

  interface Circuit {
    circuit_id: string;
    format: string;
    n_public: number;
    created_at: string;
    proving_key: { size: number } | null;
    witness_generator: { size: number } | null;
    function: { module_id: string; name: string } | null;
  }

  interface Link {
    path: string;
    expires_at: string;
  }

  interface DeletedTasks {
    deleted: number;
    unfinished: number;
    in_sets: number;
    needed: number;
  }

  interface RetriedStage {
    id: string;
    is_set: boolean;
    retry_id: string | null;
    refusal: string | null;
  }

  interface TaskSettings {
    limits: {
      gas: number;
      memory_mb: number;
      output_bytes: number;
      files_bytes?: number;
      scratch_bytes?: number;
    };
    requirements: {
      min_nodes: number;
      max_execution_time_sec: number;
      require_gpu?: boolean;
      regions?: string[];
      node_type?: string;
      labels?: Record<string, string | true>;
      min_health_score?: number;
      min_memory_gb?: number;
      min_bandwidth_mbps?: number;
      max_latency_ms?: number;
    };
    max_retries: number;
    reuse?: boolean;
    input_size?: number;
    awaited_files?: { path: string }[];
  }

  interface TaskInfo {
    task_id: string;
    suspect?: boolean;
    retry_id?: string;
    task_type: string;
    status: string;
    owner: string;
    module_id: string;
    assigned_nodes: string[];
    created_at: string;
    updated_at: string;
    attempts: number;
    priority: number;
    progress: number | null;
    result: TaskResult | null;
    function?: string | null;
    args?: unknown[];
    argv?: string[];
    env?: Record<string, string>;
    verification: { mode: string; referee?: boolean; circuit_id?: string };
    answers: TaskAnswer[];
    receipt_id: string | null;
    failure: TaskFailure | null;
    name?: string;
    tags?: Record<string, string>;
    parameters?: Record<string, string>;
    seed?: number;
    segments?: number;
    keep_state?: boolean;
    run_progress?: string;
    next_segment?: string;
    set_id?: string;
    set_index?: number;
    segment_index?: number;
    after?: string[];
    reused_from?: string;
    proof_id: string | null;
  }

  /** Lists leave out the output, the log and the files. */
  interface TaskResult {
    output?: string;
    output_text?: string;
    log?: string;
    log_truncated: boolean;
    log_cut?: { offset: number; omitted_bytes: number };
    exit_code: number;
    gas_used: number;
    execution_time_ms: number;
    files?: TaskFile[];
  }

  interface TaskFile {
    path: string;
    size: number;
    sha256: string;
  }

  interface TaskAnswer {
    node_id: string;
    epoch: number;
    status: string;
    output_sha256: string;
    gas_used: number;
    judgement: string;
  }

  interface TaskFailure {
    reason: string;
    detail: string;
    attempts: { node_id: string; reason: string; detail: string }[];
  }

  interface Explanation {
    waiting_for: string;
    explanation: string;
    nodes_total: number;
    nodes_eligible: number;
    nodes_missing?: number;
    constraints: { constraint: string; nodes_removed: number }[];
    preparing?: string[];
    position: number | null;
    not_before?: string;
  }

  interface Receipt {
    receipt: Check.Json;
    leaf_index: number;
    tree_size: number;
    inclusion_proof: string[];
    checkpoint: string;
  }

  interface Set {
    set_id: string;
    name: string;
    owner: string;
    status: string;
    created_at: string;
    updated_at: string;
    tasks: number;
    submitted: number;
    pending: number;
    running: number;
    completed: number;
    failed: number;
    cancelled: number;
    seconds_left: number | null;
    given_up?: string;
  }

  interface Node {
    node_id: string;
    owner: string;
    region: string;
    node_type: string;
    capabilities: {
      bandwidth_mbps: number;
      cpu_cores: number;
      memory_gb: number;
      gpu_available: boolean;
    };
    leases: number;
    running: number;
    threads: number;
    labels: Record<string, string>;
    safety_policy: { max_temperature_c?: number };
    engine: string;
    rules: number | null;
    health_score: number;
    status: string;
    reputation: number;
    registered_at: string;
    last_seen: string;
    telemetry: Telemetry | null;
    completed: number;
    failed: number;
    disputed: number;
    doubted: number;
    confirmed_in_a_row: number;
    offences: number;
    probation_left: number;
    caught_at: string | null;
    share: number;
  }

  interface Telemetry {
    avg_latency_ms?: number | null;
    cpu_usage_percent?: number | null;
    memory_usage_percent?: number | null;
    temperature_c?: number | null;
    power_watts?: number | null;
    paused?: string | null;
  }

  interface FlJob {
    job_id: string;
    name: string;
    owner: string;
    state: string;
    reason: string | null;
    round: number;
    rounds: number;
    strategy: { name: string };
    cohort: { accepted: number; min_clients: number; target_clients: number };
    privacy: { mechanism: string; clip: number; noise_multiplier: number } | null;
    epsilon_spent: number | null;
    epsilon_budget: number | null;
    affordable_rounds: number | null;
    waiting_for: string[];
    secure?: object | null;
    receipt_id?: string | null;
    closes_at: string | null;
    created_at: string;
    updated_at: string;
  }

  interface FlParticipant {
    client_id: string;
    node?: boolean;
    announced: boolean;
    rounds_drawn: number;
    rounds_counted: number;
    last_counted: number | null;
  }

  interface FlRound {
    round: number;
    client_count: number;
    evaluation?: { metrics: Record<string, number> };
    metrics?: Record<string, number>;
    epsilon_spent: number | null;
  }
}
