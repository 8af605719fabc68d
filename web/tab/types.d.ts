// SPDX-License-Identifier: Apache-2.0
// The types of sandbox.js, and of the messages that it exchanges with worker.js.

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
  | "cancelled";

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
  /** The size of the rewritten binary. */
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
  prepare: { request: { binary: Bytes; abilities: Abilities }; answer: Prepared };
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
  prepare(binary: number, isValid: boolean, hasFusedMultiplyAdd: boolean): void;
  setCall(name: number, args: number, input: number, seed: number, clockNs: bigint): void;
  addArgument(text: number): void;
  addVariable(name: number, value: number): void;
  addFile(path: number, content: number): void;
  setLimits(gas: bigint, memoryBytes: bigint, outputBytes: bigint): void;
  setOutputDirectory(path: number, bytes: bigint, inputsWritable: boolean): void;
  setScratch(bytes: bigint, availableBytes: bigint): void;
  findImport(module: number, name: number): number;
  run(outline: number, instantiationGas: bigint, instantiationTraps: boolean): void;
}
