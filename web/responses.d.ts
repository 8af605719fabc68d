// SPDX-License-Identifier: Apache-2.0
// The members of the server's responses that the page uses. Each type in `Api` has the name of its
// schema in /openapi.json. Only scripts/check-web reads this file.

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
    role: string;
    owner: string;
  }

  interface Statistics {
    total_nodes: number;
    healthy_nodes: number;
    pending_tasks: number;
    running_tasks: number;
    completed_tasks: number;
    failed_tasks: number;
    total_compute_capacity: number;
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
    exports: string[];
    functions: Record<string, string>;
  }

  interface Blob {
    blob_id: string;
  }

  interface TaskInfo {
    task_id: string;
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
    verification: { mode: string; referee?: boolean };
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
    constraints: { constraint: string; nodes_removed: number }[];
    preparing?: string[];
    after?: string[];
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
    slots: number;
    slots_free: number;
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
    closes_at: string | null;
    created_at: string;
    updated_at: string;
  }

  interface FlRound {
    round: number;
    client_count: number;
    metrics?: Record<string, number>;
    epsilon_spent: number | null;
  }
}

/** The parts of OpenAPI 3.1 and JSON Schema that /openapi.json uses. */
declare namespace OpenApi {
  interface Document {
    info: { version: string; description: string };
    tags: { name: string; description: string }[];
    paths: Record<string, Record<string, Operation>>;
    components: { schemas: Record<string, Schema>; responses: Record<string, Response> };
  }

  interface Operation {
    operationId: string;
    tags: string[];
    summary: string;
    description?: string;
    security: Record<string, string[]>[];
    parameters: Parameter[];
    requestBody?: { description?: string; content: MediaTypes };
    responses: Record<string, Response | { $ref: string }>;
  }

  /** An operation together with its place in the document. */
  interface Route {
    method: string;
    path: string;
    operation: Operation;
  }

  interface Parameter {
    name: string;
    in: string;
    description?: string;
    schema: Schema;
  }

  interface Response {
    description: string;
    headers?: Record<string, unknown>;
    content?: MediaTypes;
  }

  type MediaTypes = Record<string, { schema?: Schema }>;

  interface Schema {
    $ref?: string;
    description?: string;
    type?: string | string[];
    format?: string;
    contentEncoding?: string;
    pattern?: string;
    enum?: unknown[];
    const?: unknown;
    default?: unknown;
    examples?: unknown[];
    oneOf?: Schema[];
    anyOf?: Schema[];
    allOf?: Schema[];
    items?: Schema;
    required?: string[];
    /** `true` allows any value. */
    properties?: Record<string, Schema | true>;
    additionalProperties?: Schema | false;
    minimum?: number;
    maximum?: number;
    minLength?: number;
    maxLength?: number;
    minItems?: number;
    maxItems?: number;
    minProperties?: number;
    maxProperties?: number;
  }
}
