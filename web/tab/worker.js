// SPDX-License-Identifier: Apache-2.0
// Connects the sandbox's core (src/lib/wasm/browser) to the browser's WebAssembly engine. Every
// rule of the sandbox is in the core. This is one file because the worker's policy lets it load
// nothing.

const PAGE_BYTES = 65_536;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The values of `Ending` in worker.hpp. */
const Ending = { returned: 0, trap: 1, exception: 2, browserFailure: 3 };

/** The accessors of DataView, in the order of `ValueType`. */
const VALUE_TYPES = /** @type {const} */ (["Int32", "BigInt64", "Float32", "Float64"]);

/** One instance of the core. It serves a single request, so a failure leaves nothing behind. */
class Core {
  /** @type {Map<string, Bytes>} */
  reported = new Map();
  /** @type {NonNullable<Outcome["files"]>} */
  files = [];
  /** @type {Checkpoint[]} */
  checkpoints = [];
  /** The state file that a stretch continues from, and later the one that it ends with. */
  state = new Uint8Array();
  /** @type {WebAssembly.Module | undefined} */
  program;
  start = performance.now();
  timeMs = Infinity;

  /** @type {WebAssembly.Exports} */
  #programExports = {};
  /** @type {WebAssembly.Global[]} */
  #globals = [];
  #lastError = "";

  /** @param {WebAssembly.Module} module */
  constructor(module) {
    // The C library asks for WASI only to print a message before it aborts.
    const abort = () => {
      throw new Error("the sandbox aborted");
    };
    const wasi = new Proxy({}, { get: () => abort });
    const env = { ...this.#imports(), ...this.#stretchImports() };
    const imports = { env, wasi_snapshot_preview1: wasi };
    const { exports } = new WebAssembly.Instance(module, imports);
    this.exports = /** @type {CoreExports} */ (/** @type {unknown} */ (exports));
    this.exports._initialize();
  }

  /**
   * Copies text or bytes into the core, and returns the number by which its exports take them.
   * @param {string | Bytes} value
   */
  put(value = "") {
    const bytes = typeof value === "string" ? encoder.encode(value) : value;
    if (bytes.length >= 2 ** 31) throw new RangeError("an input is too large");
    const handle = this.exports.allocate(bytes.length);
    this.#own(this.exports.addressOf(handle), bytes.length).set(bytes);
    return handle;
  }

  /** @param {string} name */
  bytes(name) {
    const bytes = this.reported.get(name);
    if (!bytes) throw new Error(`the core did not report ${name}`);
    return bytes;
  }

  /** @param {string} name */
  text(name) {
    return decoder.decode(this.bytes(name));
  }

  /** @returns {Record<string, (...values: any[]) => unknown>} the functions of worker.hpp */
  #imports() {
    return {
      report: (name, nameSize, address, size) =>
        this.#report(decoder.decode(this.#own(name, nameSize)), this.#own(address, size).slice()),
      instantiate: () => this.#instantiate(),
      invoke: (name, nameSize, params, paramCount, results, resultCount, values) =>
        this.#invoke(
          decoder.decode(this.#own(name, nameSize)),
          [...this.#own(params, paramCount)],
          [...this.#own(results, resultCount)],
          values >>> 0,
        ),
      describeEnding: (address, room) =>
        encoder.encodeInto(this.#lastError, this.#own(address, room)).written,
      getGlobal: (index) => BigInt(this.#globals[index].value),
      setGlobal: (index, value) => setInteger(this.#globals[index], value),
      stackPointer: () => {
        const pointer = this.#programExports["vcp stack pointer"];
        return pointer instanceof WebAssembly.Global ? pointer.value : 2 ** 31 - 1;
      },
      memoryPages: () => this.#programMemory().buffer.byteLength / PAGE_BYTES,
      readMemory: (pointer, address, size) =>
        this.#own(address, size).set(viewOf(this.#programMemory(), pointer, size)),
      writeMemory: (pointer, address, size) =>
        viewOf(this.#programMemory(), pointer, size).set(this.#own(address, size)),
    };
  }

  /** @returns {Record<string, (...values: any[]) => unknown>} the functions for checkpoints */
  #stretchImports() {
    /** @type {any[]} The results of `findExport`. The first place stands for the core's table. */
    const found = [undefined];
    /** @type {Map<unknown, number>} */
    const identities = new Map([[null, 0]]);
    return {
      findExport: (name, size) =>
        found.push(this.#programExports[decoder.decode(this.#own(name, size))]) - 1,
      getSlot: (global) => {
        const { value } = found[global];
        return typeof value === "bigint" ? value : BigInt(value >>> 0);
      },
      setSlot: (global, value) => setInteger(found[global], value),
      tableSize: (table) => found[table].length,
      growTable: (table, added) => this.#endingOf(() => found[table].grow(added >>> 0)),
      identify: (table, index) => {
        const element = found[table].get(index);
        if (!identities.has(element)) identities.set(element, identities.size);
        return identities.get(element);
      },
      copyElement: (table, index, source, from) =>
        found[table].set(
          index,
          (found[source] ?? this.exports.__indirect_function_table).get(from),
        ),
      link: (address, size) =>
        this.#endingOf(() => {
          const imports = new Proxy({}, { get: () => this.#programExports });
          new WebAssembly.Instance(new WebAssembly.Module(this.#own(address, size)), imports);
        }),
      readState: (offset, address, size) =>
        this.#own(address, size).set(this.state.subarray(offset, offset + size)),
      replaceState: (size) => {
        this.state = new Uint8Array(size);
      },
      writeState: (offset, address, size) => this.state.set(this.#own(address, size), offset),
      timeUsed: () => (performance.now() - this.start) / this.timeMs,
    };
  }

  /**
   * @param {string} name
   * @param {Bytes} bytes
   */
  #report(name, bytes) {
    if (name === "logged") postMessage({ logged: bytes });
    else if (name === "timeoutHint") postMessage({ timeoutHint: decoder.decode(bytes) });
    else if (name === "path") this.files.push({ path: decoder.decode(bytes), parts: [] });
    else if (name === "part") this.files[this.files.length - 1].parts.push(bytes);
    else if (name === "checkpoint") this.checkpoints.push(checkpointOf(bytes));
    else if (!this.reported.has(name)) this.reported.set(name, bytes); // The first failure counts.
  }

  /** Gives the program the core's functions, and nothing else. */
  #instantiate() {
    const program = /** @type {WebAssembly.Module} */ (this.program);
    /** @type {WebAssembly.Imports} */
    const imports = {};
    for (const { module, name } of WebAssembly.Module.imports(program)) {
      const index = this.exports.findImport(this.put(module), this.put(name));
      imports[module] ??= {};
      imports[module][name] = this.exports.__indirect_function_table.get(index);
    }
    return this.#endingOf(() => {
      this.#programExports = new WebAssembly.Instance(program, imports).exports;
      this.#globals = Object.values(this.#programExports).filter(
        (item) => item instanceof WebAssembly.Global,
      );
    });
  }

  /**
   * @param {string} name
   * @param {number[]} params
   * @param {number[]} results
   * @param {number} address where the arguments are and the results go, in 8 bytes each
   */
  #invoke(name, params, results, address) {
    const exported = this.#programExports[name];
    if (typeof exported !== "function") return Ending.returned;
    const values = () => new DataView(this.exports.memory.buffer, address);
    const args = params.map((type, i) => values()[`get${VALUE_TYPES[type]}`](8 * i, true));
    return this.#endingOf(() => {
      const returned = [exported(...args)].flat();
      results.forEach((type, i) => {
        values()[`set${VALUE_TYPES[type]}`](8 * i, /** @type {never} */ (returned[i]), true);
      });
    });
  }

  /**
   * Runs code of the program. The standard fixes the types of errors, but not their messages.
   * @param {() => void} enter
   */
  #endingOf(enter) {
    try {
      enter();
      return Ending.returned;
    } catch (error) {
      if (isProgramException(error)) return Ending.exception;
      this.#lastError = messageOf(error);
      return error instanceof WebAssembly.RuntimeError ? Ending.trap : Ending.browserFailure;
    }
  }

  #programMemory() {
    return /** @type {WebAssembly.Memory} */ (this.#programExports.memory);
  }

  /**
   * @param {number} address
   * @param {number} size
   * @returns {Bytes}
   */
  #own(address, size) {
    return viewOf(this.exports.memory, address, size);
  }
}

/**
 * Returns a range of a memory. Numbers from WebAssembly arrive signed.
 * @param {WebAssembly.Memory} memory
 * @param {number} address
 * @param {number} size
 */
function viewOf(memory, address, size) {
  return new Uint8Array(memory.buffer, address >>> 0, size >>> 0);
}

/**
 * Sets a global of type i32 or i64.
 * @param {WebAssembly.Global} global
 * @param {bigint} value
 */
function setInteger(global, value) {
  global.value = typeof global.value === "bigint" ? value : Number(BigInt.asIntN(32, value));
}

/**
 * @param {Bytes} bytes the gas count in eight bytes, and then the hash
 * @returns {Checkpoint}
 */
function checkpointOf(bytes) {
  return { gas: new DataView(bytes.buffer).getBigUint64(0), hash: bytes.slice(8) };
}

/** @param {unknown} error */
function isProgramException(error) {
  const type = Reflect.get(WebAssembly, "Exception");
  return type !== undefined && error instanceof type;
}

/** @param {unknown} error */
function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

// --- Probing

const F32 = { type: 0x7d, splat: 0x13, extractLane: 0x1f };
const F64 = { type: 0x7c, splat: 0x14, extractLane: 0x21 };

/**
 * Returns a module that exports one function, "f".
 * @param {number[]} params
 * @param {number[]} results
 * @param {number[]} code
 */
function moduleWith(params, results, code) {
  const sized = (/** @type {number[]} */ bytes) => [bytes.length, ...bytes];
  const header = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  const types = [1, ...sized([1, 0x60, ...sized(params), ...sized(results)])];
  const functions = [3, ...sized([1, 0])];
  const exports = [7, ...sized([1, 1, 0x66, 0, 0])];
  const bodies = [10, ...sized([1, ...sized([0, ...code, 0x0b])])];
  return new Uint8Array([...header, ...types, ...functions, ...exports, ...bodies]);
}

/**
 * Returns a lane of the result of a vector instruction, or undefined if the browser lacks it.
 * @param {typeof F32} lane
 * @param {number} opcode at least 0x80
 * @param {number[]} operands
 */
function compute({ type, splat, extractLane }, opcode, operands) {
  const pushes = operands.flatMap((_, i) => [0x20, i, 0xfd, splat]);
  const code = [...pushes, 0xfd, (opcode & 0x7f) | 0x80, opcode >> 7, 0xfd, extractLane, 0];
  const binary = moduleWith(Array(operands.length).fill(type), [type], code);
  if (!WebAssembly.validate(binary)) return undefined;
  const { f } = new WebAssembly.Instance(new WebAssembly.Module(binary)).exports;
  return /** @type {Function} */ (f)(...operands);
}

/**
 * Returns true if (1 + e)^2 - 1 keeps its last term, in `relaxed_madd` and `relaxed_nmadd`.
 * @param {typeof F32} lane
 * @param {number} opcode
 * @param {number} e
 */
function isFused(lane, opcode, e) {
  const exact = 2 * e + e * e;
  return (
    compute(lane, opcode, [1 + e, 1 + e, -1]) === exact &&
    compute(lane, opcode + 1, [1 + e, 1 + e, 1]) === -exact
  );
}

/** @param {Core} core */
function probe(core) {
  const [f32x4Add, f32x4Madd, f64x2Madd, f32x4RelaxedMin] = [0xe4, 0x105, 0x107, 0x10d];
  const [tryTable, returnCall] = [0x1f, 0x12];
  const smallest = 1 / 2 ** 149;
  if (compute(F32, f32x4Add, [smallest, smallest]) !== 2 * smallest) {
    throw new Error("its vector instructions round tiny numbers to zero");
  }
  if (!core.exports.areCanonicalNans(Number.NaN, Number.NaN)) {
    throw new Error("its NaN is not the canonical one");
  }
  const abilities = {
    exceptions: WebAssembly.validate(moduleWith([], [], [tryTable, 0x40, 0, 0x0b])),
    tailCalls: WebAssembly.validate(moduleWith([], [], [returnCall, 0])),
    relaxedSimd: compute(F32, f32x4RelaxedMin, [1, 2]) === 1,
    fusedMultiplyAdd: isFused(F32, f32x4Madd, 1 / 2 ** 12) && isFused(F64, f64x2Madd, 1 / 2 ** 27),
  };
  return { rules: core.exports.rulesVersion(), abilities };
}

// --- Requests

/**
 * @param {Core} core
 * @param {Requests["prepare"]["request"]} request
 * @returns {Prepared}
 */
function prepare(core, { binary, abilities, isPausable }) {
  const isValid = WebAssembly.validate(binary);
  core.exports.prepare(core.put(binary), isValid, abilities.fusedMultiplyAdd, isPausable);
  const rewritten = core.bytes("rewritten");
  const original = isPausable ? binary : new Uint8Array();
  return {
    module: new WebAssembly.Module(rewritten),
    outline: core.bytes("outline"),
    instantiationGas: BigInt(core.text("instantiationGas")),
    instantiationTraps: core.reported.has("instantiationTraps"),
    original,
    size: rewritten.length + original.length,
  };
}

/**
 * @param {Core} core
 * @param {Invocation} call
 */
function describeCall(core, call) {
  const { exports } = core;
  const { limits, outputDirectory: out, scratch } = call;
  const [name, args, input] = [call.function, call.args, call.input].map((each) => core.put(each));
  exports.setCall(name, args, input, core.put(call.seed), call.clockNs ?? 0n);
  for (const text of call.argv ?? []) exports.addArgument(core.put(text));
  for (const [key, value] of call.env ?? []) exports.addVariable(core.put(key), core.put(value));
  for (const { path, bytes } of call.files ?? []) exports.addFile(core.put(path), core.put(bytes));
  exports.setLimits(limits.gas, BigInt(limits.memoryBytes), BigInt(limits.outputBytes));
  if (out) exports.setOutputDirectory(core.put(out.path), BigInt(out.bytes), !!out.inputsWritable);
  if (scratch) exports.setScratch(BigInt(scratch.bytes), BigInt(scratch.availableBytes));
  if (call.devNull) exports.addDevNull();
  for (const code of call.successCodes ?? []) exports.addSuccessCode(code);
  if (call.runningClock) exports.setRunningClock();
  if (!call.stretch) return;
  const { intervalGas, untilGas, from, roomBytes } = call.stretch;
  exports.setStretch(
    intervalGas,
    untilGas,
    core.put(from?.hash),
    from?.file.length ?? 0,
    roomBytes,
  );
  if (from) core.state = from.file;
  call.stretch.from = undefined; // The core can now let go of the file.
}

/**
 * @param {Core} core
 * @param {Requests["run"]["request"]} request
 * @returns {Outcome}
 */
function run(core, { prepared, invocation }) {
  describeCall(core, invocation);
  core.program = prepared.module;
  // The page's timer has a head start, and the last state must still be copied out.
  core.timeMs = 0.9 * invocation.limits.timeMs;
  core.exports.run(
    core.put(prepared.outline),
    prepared.instantiationGas,
    prepared.instantiationTraps,
    core.put(prepared.original),
  );
  const status = /** @type {RunStatus} */ (core.text("status"));
  return {
    status,
    detail: core.text("detail"),
    output: core.bytes("output"),
    files: core.reported.has("files") ? core.files : undefined,
    log: core.bytes("log"),
    logCutAt: Number(core.text("logCutAt")),
    logOmitted: Number(core.text("logOmitted")),
    exitCode: Number(core.text("exitCode")),
    gasUsed: BigInt(core.text("gasUsed")),
    clockNs: BigInt(core.text("clockNs")),
    executionMs: performance.now() - core.start,
    checkpoints: core.checkpoints,
    state: status === "paused" ? core.state : undefined,
  };
}

/** @type {WebAssembly.Module} It arrives with the first request. */
let coreModule;

addEventListener("message", (/** @type {MessageEvent<WorkerRequest>} */ { data: request }) => {
  /** @type {Core | undefined} */
  let core;
  try {
    if (request.core && !WebAssembly.validate(request.core)) {
      const detail = "its WebAssembly lacks parts that the sandbox needs, such as SIMD";
      return postMessage({ failure: { status: "handed_back", detail } });
    }
    if (request.core) coreModule = new WebAssembly.Module(request.core);
    core = new Core(coreModule);
    if (request.kind === "probe") postMessage({ answer: probe(core) });
    else if (request.kind === "prepare") postMessage({ answer: prepare(core, request) });
    else {
      const answer = run(core, request);
      postMessage({ answer }, { transfer: answer.state ? [answer.state.buffer] : [] });
    }
  } catch (error) {
    // In a run, the core may also have refused a state, which says nothing about the module.
    const isInvalid = request.kind === "prepare" && core?.reported.has("invalid");
    const status = isInvalid ? "module_invalid" : "handed_back";
    const detail = core?.reported.has("failure")
      ? core.text("failure")
      : `the sandbox failed, which usually means that memory is short: ${messageOf(error)}`;
    postMessage({ failure: { status, detail } });
  }
});

addEventListener("messageerror", () => {
  postMessage({ failure: { status: "handed_back", detail: "the worker cannot read the task" } });
});
