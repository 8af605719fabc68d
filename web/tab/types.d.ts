// SPDX-License-Identifier: Apache-2.0
// The types of the scripts in this folder. Only scripts/check-web reads this file.

// --- The sandbox, and the messages that sandbox.js exchanges with worker.js.

type Bytes = Uint8Array<ArrayBuffer>;

/** A WebAssembly binary. `load` is called only if the sandbox does not remember the id. */
interface TabModule {
  id: string;
  load(): Promise<Bytes>;
}

/** One call. It corresponds to `Invocation` in include/vcp/wasm/invocation.hpp. */
interface Invocation {
  /** If missing, the ABI's entry point. */
  function?: string;
  /** For scalar calls: a JSON array, as text. */
  args?: string;
  argv?: string[];
  env?: [name: string, value: string][];
  input?: Bytes;
  files?: { path: string; bytes: Bytes }[];
  /** The 32 bytes that determine the program's randomness. */
  seed: Bytes;
  clockNs?: bigint;
  limits: { gas: bigint; memoryBytes: number; outputBytes: number; timeMs: number };
  outputDirectory?: { path: string; bytes: number; inputsWritable?: boolean };
  /** A call that needs more than `availableBytes` is handed back. */
  scratch?: { bytes: number; availableBytes: number };
  devNull?: boolean;
  successCodes?: number[];
  runningClock?: boolean;
  /** It corresponds to `Stretch` in include/vcp/wasm/checkpoints.hpp. */
  stretch?: {
    intervalGas: bigint;
    untilGas: bigint;
    from?: { hash: Bytes; file: Bytes };
    /** A larger state ends the call at the checkpoint before, or else hands it back. */
    roomBytes: number;
  };
}

interface Checkpoint {
  gas: bigint;
  hash: Bytes;
}

/** `handed_back` means that this browser cannot tell the result, and that another node may. */
type RunStatus =
  | "ok"
  | "exit_code"
  | "trap"
  | "stack_overflow"
  | "timeout"
  | "out_of_gas"
  | "out_of_memory"
  | "output_too_large"
  | "module_invalid"
  | "handed_back"
  | "cancelled"
  | "paused";

/** It corresponds to `Outcome` in include/vcp/wasm/invocation.hpp. */
interface Outcome {
  status: RunStatus;
  /** For people only. Unlike the other members, it may differ from a node's. */
  detail: string;
  output: Bytes;
  /** Set if the status is `ok` or `exit_code` and the call had an output directory. */
  files?: { path: string; parts: Bytes[] }[];
  log: Bytes;
  logCutAt: number;
  logOmitted: number;
  exitCode: number;
  gasUsed: bigint;
  clockNs: bigint;
  executionMs: number;
  checkpoints: Checkpoint[];
  /** With the status `paused`: the state file of the last checkpoint. */
  state?: Bytes;
}

/** The optional parts of WebAssembly. A module that needs a missing one is handed back. */
interface Abilities {
  exceptions: boolean;
  tailCalls: boolean;
  relaxedSimd: boolean;
  fusedMultiplyAdd: boolean;
}

/** A rewritten and compiled module, which any worker can run. */
interface Prepared {
  module: WebAssembly.Module;
  outline: Bytes;
  instantiationGas: bigint;
  instantiationTraps: boolean;
  /** The original binary of a pausable module, and otherwise empty. */
  original: Bytes;
  /** The size of that and of the rewritten binary. */
  size: number;
}

/** The reason why a request has no answer. */
interface Failure {
  status: RunStatus;
  detail: string;
}

/** For each kind of request, its members apart from the core, and its answer. */
interface Requests {
  probe: { request: object; answer: { rules: number; abilities: Abilities } };
  prepare: {
    request: { binary: Bytes; abilities: Abilities; isPausable: boolean };
    answer: Prepared;
  };
  run: { request: { prepared: Prepared; invocation: Invocation }; answer: Outcome };
}

type WorkerRequest = {
  [Kind in keyof Requests]: { kind: Kind; core: Bytes | undefined } & Requests[Kind]["request"];
}[keyof Requests];

type Reply<Kind extends keyof Requests> =
  { answer: Requests[Kind]["answer"] } | { failure: Failure };

/** The exports of src/lib/wasm/browser. A `string` there is a number from `allocate` here. */
interface CoreExports {
  memory: WebAssembly.Memory;
  __indirect_function_table: WebAssembly.Table;
  _initialize(): void;
  rulesVersion(): number;
  areCanonicalNans(single: number, wide: number): number;
  allocate(size: number): number;
  addressOf(bytes: number): number;
  prepare(
    binary: number,
    isValid: boolean,
    hasFusedMultiplyAdd: boolean,
    isPausable: boolean,
  ): void;
  setCall(name: number, args: number, input: number, seed: number, clockNs: bigint): void;
  addArgument(text: number): void;
  addVariable(name: number, value: number): void;
  addFile(path: number, content: number): void;
  setLimits(gas: bigint, memoryBytes: bigint, outputBytes: bigint): void;
  setOutputDirectory(path: number, bytes: bigint, inputsWritable: boolean): void;
  setScratch(bytes: bigint, availableBytes: bigint): void;
  addDevNull(): void;
  addSuccessCode(code: number): void;
  setRunningClock(): void;
  setStretch(interval: bigint, until: bigint, hash: number, size: number, room: number): void;
  findImport(module: number, name: number): number;
  run(outline: number, instantiationGas: bigint, instantiationTraps: boolean, binary: number): void;
}

// --- The node, and the members that it uses of the messages in include/vcp/model/protocol.

interface Terms {
  status: "open" | "used_up" | "expired";
  inviter: string;
  expires_at: string;
  timestamp: string;
}

interface Registration {
  region: string;
  node_type: string;
  capabilities: Record<string, number | boolean>;
  slots: number;
  labels: Record<string, string>;
  engine: string;
  features: string[];
}

interface LeaseRef {
  task_id: string;
  epoch: number;
}

/** The coordinator keeps all its numbers below 2^53, apart from those that are text here. */
interface Lease extends LeaseRef {
  owner: string;
  expires_in_ms: number;
  task_type: string;
  module_id: string;
  function: string | null;
  /** A JSON array, as text. */
  args: string;
  argv: string[];
  env: Record<string, string>;
  input?: string;
  input_blob?: string;
  limits: {
    gas: string;
    memory_mb: number;
    output_bytes: number;
    files_bytes?: number;
    scratch_bytes?: number;
    dev_null?: number;
    checkpoint_interval?: number;
  };
  max_execution_time_sec: number;
  rank: number;
  size: number;
  proof: object | null;
  fl: object | null;
  files?: { path: string; content: number; offset: number; size: number }[];
  file_contents?: { blob_id?: string; bytes?: string }[];
  seed?: number;
  clock_ns?: number;
  success_codes?: number[];
  running_clock?: boolean;
  random_from?: string;
  stretch?: { until_gas: string; from?: LeasedState; first_task_id?: string };
}

/** The members of a lease that determine its call. */
type LeasedRun = Omit<Lease, "epoch" | "owner" | "expires_in_ms" | "task_type" | "proof" | "fl">;

interface LeasedState {
  hash: string;
  blob_id: string;
}

interface Renewal extends LeaseRef {
  progress?: number;
  preparing?: boolean;
}

interface Heartbeat {
  telemetry: { avg_latency_ms?: number };
  leases: Renewal[];
}

interface HeartbeatReply {
  node_status: string;
  cancelled: LeaseRef[];
  version: string;
  interval_ms: number;
}

interface FollowedLog extends LeaseRef {
  from: number;
}

interface LogPart extends FollowedLog {
  size: number;
  text: string;
}

interface LeaseReport {
  status: RunStatus;
  unfit?: boolean;
  detail: string;
  output?: string;
  log?: string;
  log_truncated?: boolean;
  log_cut?: { offset: number; omitted_bytes: number };
  exit_code?: number;
  gas_used?: string;
  execution_time_ms?: number;
  clock_ns?: number;
  files?: { path: string; size: number }[];
  checkpoints?: { gas: string; hash: string }[];
  state_size?: number;
}

interface LeaseResult {
  report: LeaseReport;
  /** The bytes of the report's files, one after another, or of its state. */
  fileParts?: BlobPart[];
}

interface RequestOptions {
  token?: string;
  json?: object;
  body?: Blob;
  idempotencyKey?: string;
  signal?: AbortSignal;
  keepalive?: boolean;
  /** How long to wait for the response to begin. */
  silenceMs?: number;
  headers?: Record<string, string>;
}

interface StreamOptions extends RequestOptions {
  bodyFor: (response: Response) => import("./requests.js").Body;
}

interface ContentLocation {
  url: string;
  size: number;
}

/** What all jobs of a node share. */
interface JobMeans {
  coordinator: import("./coordinator.js").Coordinator;
  sandbox: import("./sandbox.js").Sandbox;
  contents: import("./contents.js").Contents;
  roomBytes: number;
}

interface NodeListener {
  /** The obstacle says why the node gets no work, or is empty. */
  onState(running: number, obstacle: string): void;
  onReport(lease: Lease, report: LeaseReport): void;
  onHeartbeat(coordinatorVersion: string): void;
  /** The node cannot go on, and must be stopped. */
  onError(error: unknown): void;
}

interface MembershipRecord {
  secret: string;
  inviter: string;
  /** It is set before the invitation is redeemed, and the token after that. */
  name: string;
  token: string;
  cores: number;
  tasks: number;
  busyMs: number;
  /** The page that last used it, and when. */
  user?: string;
  usedAt?: number;
}

interface FinishedTask {
  id: string;
  epoch: number;
  owner: string;
  status: RunStatus;
  ms: number;
}

interface SessionState {
  stage: "new" | "starting" | "working" | "stopped" | "removed" | "left";
  running: number;
  obstacle: string;
  error: string;
  recent: FinishedTask[];
}
