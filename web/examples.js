// SPDX-License-Identifier: Apache-2.0
// A bash command for each route, to be pasted after `signIn`. Readers paste these on meshes and in
// folders that are in use, so a command changes only what it has created, and downloads with `save`.
// tests/e2e/web/test_docs_examples.py runs them all.

/** @param {string} address */
export const signIn = (address) => `URL=${address}
AUTH="Authorization: Bearer $(cat vcp-data/admin.token)"
if [ -f vcp-data/authority.pem ]; then export CURL_CA_BUNDLE="$PWD/vcp-data/authority.pem"; fi`;

// --- Lines of bash

const kApi = "$URL/api/v1";
const kPost = "-X POST";
const kDelete = "-X DELETE";
const kJson = "-H 'Content-Type: application/json'";
const kLines = "-H 'Content-Type: application/x-ndjson'";
const kWat = "-H 'Content-Type: text/wat'";
const kSafetensors = "-H 'Content-Type: application/vnd.safetensors'";
const kNewName = "NAME=example-$RANDOM-$RANDOM\n";

/**
 * Joins the parts of a command: on one line if that is short, otherwise one part per line.
 * @param {string[]} parts
 */
function wrap(...parts) {
  const line = parts.join(" ");
  return line.length <= 90 ? line : parts.join(" \\\n  ");
}

/**
 * Returns the request that an example demonstrates.
 * @param {string} path The path below /api/v1.
 * @param {string[]} options
 */
const call = (path, ...options) => wrap(`curl -H "$AUTH" "${kApi}/${path}"`, ...options);

/**
 * Returns a request that only prepares the example, and prints nothing unless it fails.
 * @type {typeof call}
 */
const prepare = (path, ...options) =>
  `${wrap(`curl -fsS -o /dev/null -H "$AUTH" "${kApi}/${path}"`, ...options)}\n`;

/**
 * Returns a request that sets `variable` to a member of the response, or to nothing if it fails.
 * @param {string} variable
 * @param {string} member
 * @param {string} path
 * @param {string[]} options
 */
function take(variable, member, path, ...options) {
  const request = wrap(`${variable}=$(curl -fsS -H "$AUTH" "${kApi}/${path}"`, ...options);
  return `${request} |\n  sed -nE 's/.*"${member}":"?([^",}]*).*/\\1/p')\n`;
}

/**
 * Returns a download. It goes into a new folder, so that it replaces no file, and -f keeps curl
 * from saving an error as the content.
 * @param {string} path
 * @param {string} file
 */
const save = (path, file) =>
  call(path, `-f -o "$(mktemp -d example-XXXXXX)/${file}" -w 'Saved %{filename_effective}\\n'`);

/**
 * Quotes text for bash, which still expands each $VARIABLE and $(cat FILE) in it.
 * @param {string} text
 */
const quote = (text) => `'${text.replace(/\$[A-Z]+|\$\(cat [\w.]+\)/g, `'"$&"'`)}'`;

/** @param {object | string} body */
const json = (body) => [
  kJson,
  `-d ${quote(typeof body === "string" ? body : JSON.stringify(body))}`,
];

// --- Tasks, sets, modules and blobs

// (i32, i32) -> i32, which adds.
const kAdd = "AGFzbQEAAAABBwFgAn9/AX8DAgEABwcBA2FkZAAACgkBBwAgACABags=";
const kRequirements = { min_nodes: 1, max_execution_time_sec: 10 };
const kTask = {
  task_type: "computation",
  wasm_module: kAdd,
  function: "add",
  args: [2, 40],
  requirements: kRequirements,
};
const kWait = "tasks?wait=60";
const kEndedTask = take("ID", "task_id", kWait, ...json(kTask));
const kParked = { ...kTask, requirements: { ...kRequirements, labels: { place: "nowhere" } } };
const kParkedTask = take("ID", "task_id", "tasks", ...json(kParked));

// A program that writes "hello" to a file.
const kWriter = `(module
  (import "wasi_snapshot_preview1" "path_open"
    (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write"
    (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (data (i32.const 16) "hello") (data (i32.const 32) "out/hello.txt")
  (func (export "_start")
    (drop (call $open (i32.const 3) (i32.const 0) (i32.const 32) (i32.const 13) (i32.const 1)
      (i64.const 64) (i64.const 0) (i32.const 0) (i32.const 8)))
    (i32.store (i32.const 0) (i32.const 16)) (i32.store (i32.const 4) (i32.const 5))
    (drop (call $write (i32.load (i32.const 8)) (i32.const 0) (i32.const 1) (i32.const 12)))))`;
const kNewWriter = take("MODULE", "module_id", "modules", kWat, `-d '${kWriter}'`);
const kWriterTask = {
  task_type: "computation",
  module_id: "$MODULE",
  limits: { files_bytes: 1000 },
  requirements: kRequirements,
};
const kWritten = kNewWriter + take("ID", "task_id", kWait, ...json(kWriterTask));

const kCounter = `(module
  (memory (export "memory") 1)
  (func (export "_start") (local $i i32)
    (loop $again (br_if $again
      (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (i32.const 1000000000))))))`;
const kCounterTask = {
  task_type: "computation",
  module_id: "$MODULE",
  checkpoint_gas: 50000000,
  requirements: {},
};
const kPaused = `${
  take("MODULE", "module_id", "modules", kWat, `-d '${kCounter}'`) +
  take("ID", "task_id", "tasks", ...json(kCounterTask))
}for _ in {1..1000}; do
  [[ $(curl -fsS -H "$AUTH" "${kApi}/tasks/$ID") == *'"stretches":0,'* ]] || break
  sleep 0.05
done
`;

// The writer goes on until it runs out of gas, so that only its last state has the file.
const kStopped =
  take(
    "MODULE",
    "module_id",
    "modules",
    kWat,
    `-d '${kWriter.slice(0, -2)}\n    (loop $again (br $again))))'`,
  ) +
  take(
    "ID",
    "task_id",
    kWait,
    ...json({ ...kCounterTask, limits: { files_bytes: 1000, gas: 120000000 } }),
  );

const kSet = { name: "example", tasks: 1 };
const kNewSet = take("ID", "set_id", "sets", ...json(kSet));
const kEndedSet = kNewSet + prepare(kWait, ...json({ ...kTask, set_id: "$ID" }));
const kCheckedSet = kEndedSet + prepare("sets/$ID/check", kPost);
const kCheckedTask = kEndedTask + prepare("tasks/$ID/check", kPost);

const kModule = [kWat, `-d '(module (func (export "answer") (result i32) i32.const 42))'`];
const kNewModule = take("ID", "module_id", "modules", ...kModule);
const kBlob = "--data-binary 'hello'";
const kNewBlob = take("ID", "blob_id", "blobs", kBlob);

// --- Nodes

// A node cannot choose its tasks. To keep it away from the mesh's real tasks, it has the minimum
// memory, 64 MiB, and requests one lease only after its own task is queued at top priority.
const kNode = {
  node_id: "$NAME",
  region: "here",
  node_type: "compute",
  labels: { example: "$NAME" },
  capabilities: { bandwidth_mbps: 100, cpu_cores: 1, memory_gb: 0.0625, gpu_available: false },
};
/** @param {object} node */
const register = (node) => kNewName + take("ID", "node_id", "nodes", ...json(node));
const kNewNode = register(kNode);

const kInvitation = json({ name: "example", valid_for_sec: 60 });
const kNewInvitation = take("SECRET", "secret", "invitations", ...kInvitation);
const kRedemption = json({ secret: "$SECRET", ...kNode });

/**
 * Submits a task that only the example's node can run, and takes its lease.
 * @param {{task_type: string, limits?: object}} task
 */
function lease(task) {
  const own = {
    ...task,
    priority: 9,
    limits: { ...task.limits, memory_mb: 16 },
    requirements: { ...kRequirements, labels: kNode.labels },
  };
  return (
    take("TASK", "task_id", "tasks", ...json(own)) +
    take("EPOCH", "epoch", "nodes/$ID/leases?max=1&wait=60", kPost)
  );
}
const kLease = kNewNode + lease(kTask);
const kWriterLease =
  kNewWriter + register({ ...kNode, features: ["output_files"] }) + lease(kWriterTask);
const kResult = `"epoch":$EPOCH,"status":"ok","output":"WzQyXQ=="`;
const kResultWithFile = `printf '{"node_id":"%s","epoch":%s,"status":"ok","output":"","files":[{"path":"a.txt","size":5}]}\\nhello' "$ID" "$EPOCH" |\n  `;

// --- Federated learning

const kJob = {
  keep_updates: true,
  name: "example",
  rounds: 3,
  strategy: { name: "fedavg" },
  min_clients: 1,
  round_timeout_sec: 600,
};
const kNewJob = take("ID", "job_id", "fl/jobs", ...json(kJob));
const kModel = `printf '\\070\\0\\0\\0\\0\\0\\0\\0{"w":{"dtype":"F32","shape":[1],"data_offsets":[0,4]}}  \\0\\0\\0\\0' |\n  `;
const kRunningJob = kNewJob + kModel + prepare("fl/jobs/$ID/model", "-T -", kSafetensors);
const kUpdate = "fl/jobs/$ID/rounds/1/updates?client_id=me&num_samples=10";
const kUntilRoundTwo = `for _ in {1..100}; do
  [[ $(curl -fsS -H "$AUTH" "${kApi}/fl/jobs/$ID") == *'"round":1,'* ]] || break
  sleep 0.2
done
`;
const kTrainedJob =
  kRunningJob + kModel + prepare(kUpdate, "--data-binary @-", kSafetensors) + kUntilRoundTwo;

const kSecureJob =
  `KEYS=$(mktemp -d)
key() {
  openssl genpkey -algorithm ed25519 -out "$KEYS/$1"
  openssl pkey -in "$KEYS/$1" -pubout -outform DER | tail -c 32 | base64
}
A=$(key a) B=$(key b)
` +
  take(
    "ID",
    "job_id",
    "fl/jobs",
    ...json({ ...kJob, max_samples_per_client: 10, secure: { clients: { a: "$A", b: "$B" } } }),
  ) +
  kModel +
  prepare("fl/jobs/$ID/model", "-T -", kSafetensors);
const kSecureSigner = `${kSecureJob}${take("MODEL", "model", "fl/jobs/$ID/secure/prompt?client_id=a")}\
CHARTER=$(curl -fsS -H "$AUTH" "${kApi}/fl/jobs/$ID/secure/charter" |
  cut -d '"' -f 4- | sed 's/"}$//' | tr -d '\\\\\\n' | openssl sha256 -r | cut -c 1-64)
sign() {
  BODY=$(openssl base64 -A)
  { printf '%s\\n' vcp-secure-1 "$2" "$1"
    printf '%s\\n' vcp-secure-1 "sha256:$CHARTER" 1 1 "$MODEL" | openssl sha256 -binary
    echo "$BODY" | base64 -d; } > "$KEYS/signed"
  printf '{"client_id":"%s","step":"%s","body":"%s","signature":"%s"}' "$1" "$2" "$BODY" \\
    "$(openssl pkeyutl -sign -rawin -inkey "$KEYS/$1" -in "$KEYS/signed" | openssl base64 -A)"
}
`;
const kAttempt = "fl/jobs/$ID/secure/attempts/1";
const kSecureUpload = `${kSecureSigner}say() {
  openssl rand "$3" | sign "$1" "$2" |
  ${prepare(`${kAttempt}/message`, "-T -", kJson)}}
say a keys 96; say b keys 96; say a shares 184; say b shares 184
openssl rand 196 > "$KEYS/masked"
MESSAGE=$({ openssl sha256 -binary "$KEYS/masked"
  printf '%s\\n' a b | openssl sha256 -binary; } | sign a upload)
`;

// --- Proofs

const kProgram = { format: "sp1", program_vkey: `0x00${"2a".repeat(31)}` };
/** @param {string} key The file with the verification key. */
const registerKey = (key) => take("ID", "circuit_id", "circuits", kJson, `-d @${key}`);
const kCircuit = registerKey("verification_key.json");
const kStatement = `"proof":$(cat proof.json),"public_signals":$(cat public.json)`;
const kProvingKey = prepare("circuits/$ID/proving-key", "-T circuit.zkey");
const kGenerator = prepare("circuits/$ID/witness-generator", "-T circuit.wasm");
const kProofTask = `{"task_type":"zk_proof","circuit_id":"$ID","inputs":$(cat input.json),"requirements":${JSON.stringify(kRequirements)}}`;
const kManifest = ["-X PUT", kJson, "-d @score.json"];
const kPrivateCall = {
  task_type: "computation",
  module_id: "$MODULE",
  function: "score",
  args: [3, 41, 7],
  verification: { mode: "proof", circuit_id: "$ID" },
  requirements: { ...kRequirements, max_execution_time_sec: 60 },
};

/**
 * Runs a command as a new owner. A circuit's id is the hash of its key, so an upload under the
 * reader's own name would replace the files of a circuit that the reader has already registered.
 * @param {string} command
 */
function asNewOwner(command) {
  const token = take("TOKEN", "token", "tokens", ...json({ role: "submitter", owner: "$NAME" }));
  return kNewName + token + command.replaceAll('"$AUTH"', '"Authorization: Bearer $TOKEN"');
}

// --- Webhooks

const kWebhook = json({ url: "$RECEIVER" });
const kNewWebhook = take("ID", "webhook_id", "webhooks", ...kWebhook);
const kNewDelivery = kNewWebhook + take("DELIVERY", "delivery_id", "webhooks/$ID/ping", kPost);
const kWebhookNote =
  "Set RECEIVER to a URL of yours that the setting webhook_hosts allows. It works as a new owner, so that your own tasks cause no calls.";

const kWebhookCommands = Object.entries({
  post_webhooks: call("webhooks", ...kWebhook),
  get_webhooks_id: kNewWebhook + call("webhooks/$ID"),
  delete_webhooks_id: kNewWebhook + call("webhooks/$ID", kDelete),
  post_webhooks_id_enable: kNewWebhook + call("webhooks/$ID/enable", kPost),
  post_webhooks_id_url: kNewWebhook + call("webhooks/$ID/url", ...kWebhook),
  post_webhooks_id_rotate:
    kNewWebhook + call("webhooks/$ID/rotate", ...json({ overlap_sec: 3600 })),
  post_webhooks_id_replay:
    kNewDelivery + call("webhooks/$ID/replay", ...json({ created_after: "2026-01-01T00:00:00Z" })),
  post_webhooks_id_ping: kNewWebhook + call("webhooks/$ID/ping", kPost),
  get_webhooks_id_deliveries: kNewDelivery + call("webhooks/$ID/deliveries"),
  post_webhooks_id_deliveries_delivery_retry:
    kNewDelivery + call("webhooks/$ID/deliveries/$DELIVERY/retry", kPost),
});

// --- The examples, by operation id

/** @type {Record<string, string>} */
const kCommands = {
  get_events: call("events", "-N"),
  get_backup: save("backup", "vcp-backup.tar"),

  post_tokens: call("tokens", ...json({ role: "reader", name: "example" })),
  delete_tokens_id:
    take("ID", "token_id", "tokens", ...json({ role: "reader" })) + call("tokens/$ID", kDelete),
  "post_sign-ins": call("sign-ins", ...json({})),
  "post_sign-ins_redeem":
    take("SECRET", "secret", "sign-ins", ...json({})) +
    wrap(`curl "${kApi}/sign-ins/redeem"`, ...json({ secret: "$SECRET" })),
  "post_sign-out":
    take("SECRET", "secret", "sign-ins", ...json({})) +
    take("TOKEN", "token", "sign-ins/redeem", ...json({ secret: "$SECRET" })) +
    wrap(`curl -H "Authorization: Bearer $TOKEN" "${kApi}/sign-out"`, kPost),

  get_log_tile_path___: `${kEndedTask}${prepare("tasks/$ID/receipt")}curl -fsS "$URL/log/tile/0/000.p/1" | base64`,
  get_log_ended_log_checkpoint: 'curl "$URL/log/ended/0/checkpoint"',
  get_log_ended_log_key: 'curl "$URL/log/ended/0/key"',
  get_log_ended_log_tile_path___: 'curl -fsS "$URL/log/ended/0/tile/0/000.p/1" | base64',

  post_tasks: call(kWait, ...json(kTask)),
  post_tasks_batch: call("tasks/batch", kLines, `-d '${JSON.stringify(kTask)}'`),
  get_tasks_id: kEndedTask + call("tasks/$ID"),
  get_tasks_id_input: kEndedTask + call("tasks/$ID/input"),
  get_tasks_id_output: kEndedTask + call("tasks/$ID/output"),
  get_tasks_id_settings: kEndedTask + call("tasks/$ID/settings"),
  get_tasks_id_timeline: kEndedTask + call("tasks/$ID/timeline"),
  post_tasks_id_links: kEndedTask + call("tasks/$ID/links", ...json({ filename: "sum.json" })),
  get_links_id_filename: `${kEndedTask}${take("LINK", "path", "tasks/$ID/links", ...json({}))}curl "$URL$LINK"`,
  get_tasks_id_events: kEndedTask + call("tasks/$ID/events", "-N"),
  get_tasks_id_receipt: kEndedTask + call("tasks/$ID/receipt"),
  get_receipts: kEndedTask + prepare("tasks/$ID/receipt") + call("receipts?tasks=$ID"),
  get_tasks_id_explain: kEndedTask + call("tasks/$ID/explain"),
  get_tasks_id_checkpoints: kPaused + call("tasks/$ID/checkpoints?limit=3"),
  get_tasks_id_state: kPaused + save("tasks/$ID/state", "state"),
  get_tasks_id_partial: kStopped + call("tasks/$ID/partial"),
  get_tasks_id_partial_output: kStopped + call("tasks/$ID/partial/output"),
  get_tasks_id_partial_files_tar: kStopped + save("tasks/$ID/partial/files.tar", "files.tar"),
  get_tasks_id_partial_files_path___: kStopped + call("tasks/$ID/partial/files/hello.txt"),
  get_tasks_id_retry: kStopped + call("tasks/$ID/retry"),
  get_tasks_id_files: kWritten + call("tasks/$ID/files"),
  get_tasks_id_files_tar: kWritten + save("tasks/$ID/files.tar", "files.tar"),
  get_tasks_id_files_path___: kWritten + call("tasks/$ID/files/hello.txt"),
  get_tasks_id_opening: asNewOwner(
    registerKey("score.key.json") +
      prepare("circuits/$ID/proving-key", "-T score.zkey") +
      prepare("circuits/$ID/witness-generator", "-T score.witness.wasm") +
      prepare("circuits/$ID/manifest", ...kManifest) +
      take(
        "MODULE",
        "module_id",
        "modules",
        "-H 'Content-Type: application/wasm'",
        "--data-binary @score.wasm",
      ) +
      take("TASK", "task_id", kWait, ...json(kPrivateCall)) +
      call("tasks/$TASK/opening"),
  ),
  post_tasks_id_cancel: kParkedTask + call("tasks/$ID/cancel", kPost),
  post_tasks_cancel: kParkedTask + call("tasks/cancel?ids=$ID", kPost),
  post_tasks_id_retry: kEndedTask + call("tasks/$ID/retry", kPost),
  post_tasks_id_retry_dependents:
    kParkedTask + prepare("tasks/$ID/cancel", kPost) + call("tasks/$ID/retry/dependents", kPost),
  post_tasks_id_check: kEndedTask + call("tasks/$ID/check", kPost),
  get_tasks_id_check: kCheckedTask + call("tasks/$ID/check"),
  post_tasks_id_check_cancel: kCheckedTask + call("tasks/$ID/check/cancel", kPost),
  delete_tasks_id: kEndedTask + call("tasks/$ID", kDelete),
  // The bulk deletion examples select only what they created.
  post_tasks_delete:
    kNewName +
    prepare(kWait, ...json({ ...kTask, name: "$NAME" })) +
    call("tasks/delete?name=$NAME", kPost),

  post_sets: call("sets", ...json(kSet)),
  get_sets_id: kNewSet + call("sets/$ID"),
  get_sets_id_tasks: kNewSet + call("sets/$ID/tasks"),
  get_sets_id_summary: kNewSet + call("sets/$ID/summary"),
  get_sets_id_retry: kNewSet + prepare("sets/$ID/cancel", kPost) + call("sets/$ID/retry"),
  post_sets_id_cancel: kNewSet + call("sets/$ID/cancel", kPost),
  post_sets_id_retry: kNewSet + call("sets/$ID/retry", kPost),
  post_sets_id_retry_dependents: kNewSet + call("sets/$ID/retry/dependents", kPost),
  post_sets_id_check: kEndedSet + call("sets/$ID/check", ...json({ sample: 300 })),
  get_sets_id_check: kCheckedSet + call("sets/$ID/check"),
  post_sets_id_check_cancel: kCheckedSet + call("sets/$ID/check/cancel", kPost),
  delete_sets_id: kNewSet + prepare("sets/$ID/cancel", kPost) + call("sets/$ID", kDelete),
  post_sets_delete:
    kNewName +
    take("ID", "set_id", "sets", ...json({ ...kSet, name: "$NAME" })) +
    prepare("sets/$ID/cancel", kPost) +
    call("sets/delete?name=$NAME", kPost),

  // The id of a module or blob is its hash, so the deletion examples upload unique content.
  post_modules: call("modules", ...kModule),
  get_modules_id: kNewModule + call("modules/$ID"),
  get_modules_id_content: kNewModule + save("modules/$ID/content", "module.wasm"),
  delete_modules_id:
    kNewName +
    take("ID", "module_id", "modules", kWat, `-d ${quote('(module (func (export "$NAME")))')}`) +
    call("modules/$ID", kDelete),
  post_blobs: call("blobs", kBlob),
  get_blobs_id: kNewBlob + call("blobs/$ID"),
  get_blobs_id_content: kNewBlob + call("blobs/$ID/content"),
  post_blobs_delete: call("blobs/delete?which=orphaned&dry_run=true", kPost),
  delete_blobs_id:
    kNewName + take("ID", "blob_id", "blobs", '--data-binary "$NAME"') + call("blobs/$ID", kDelete),

  post_nodes: kNewName + call("nodes", ...json(kNode)),
  get_nodes_id: take("ID", "node_id", "nodes?limit=1") + call("nodes/$ID"),
  delete_nodes_id: kNewNode + call("nodes/$ID", kDelete),
  post_nodes_id_leave: kNewNode + call("nodes/$ID/leave", kPost),
  post_nodes_id_drain: kNewNode + call("nodes/$ID/drain", kPost),
  post_nodes_id_undrain: kNewNode + call("nodes/$ID/undrain", kPost),
  post_nodes_id_distrust: kNewNode + call("nodes/$ID/distrust", kPost),
  put_nodes_id_heartbeat:
    kNewNode +
    call("nodes/$ID/heartbeat", "-X PUT", ...json({ telemetry: { cpu_usage_percent: 40 } })),
  post_nodes_id_leases:
    kNewNode + prepare("nodes/$ID/drain", kPost) + call("nodes/$ID/leases?wait=1", kPost),
  post_nodes_id_logs: kNewNode + call("nodes/$ID/logs", ...json({ parts: [] })),
  post_nodes_id_results:
    kLease + call("nodes/$ID/results", kLines, `-d ${quote(`{"task_id":"$TASK",${kResult}}`)}`),
  post_tasks_id_result:
    kLease + call("tasks/$TASK/result", ...json(`{"node_id":"$ID",${kResult}}`)),
  post_tasks_id_result_files:
    kWriterLease +
    kResultWithFile +
    call(
      "tasks/$TASK/result/files",
      "--data-binary @-",
      "-H 'Content-Type: application/octet-stream'",
    ),

  post_invitations: call("invitations", ...kInvitation),
  delete_invitations_id:
    take("ID", "invitation_id", "invitations", ...kInvitation) + call("invitations/$ID", kDelete),
  post_invitations_inspect:
    kNewInvitation + call("invitations/inspect", ...json({ secret: "$SECRET" })),
  post_invitations_redeem: kNewName + kNewInvitation + call("invitations/redeem", ...kRedemption),
  "get_join_vcp-node_architecture": `${take("ARCHITECTURE", "architecture", "installer")}curl -fsS "$URL/join/vcp-node/$ARCHITECTURE" | sha256sum`,
  "get_join_machine-code_architecture": `${take("ARCHITECTURE", "architecture", "installer")}curl -fsS "$URL/join/machine-code/$ARCHITECTURE" | sha256sum`,

  post_circuits: call("circuits", ...json(kProgram)),
  get_circuits_id: take("ID", "circuit_id", "circuits", ...json(kProgram)) + call("circuits/$ID"),
  "put_circuits_id_proving-key": asNewOwner(
    kCircuit + call("circuits/$ID/proving-key", "-T circuit.zkey"),
  ),
  "get_circuits_id_proving-key": asNewOwner(
    kCircuit + kProvingKey + save("circuits/$ID/proving-key", "circuit.zkey"),
  ),
  "put_circuits_id_witness-generator": asNewOwner(
    kCircuit + call("circuits/$ID/witness-generator", "-T circuit.wasm"),
  ),
  "get_circuits_id_witness-generator": asNewOwner(
    kCircuit + kGenerator + save("circuits/$ID/witness-generator", "circuit.wasm"),
  ),
  put_circuits_id_manifest: asNewOwner(
    registerKey("score.key.json") + call("circuits/$ID/manifest", ...kManifest),
  ),
  post_proofs_verify:
    kCircuit + call("proofs/verify", ...json(`{"circuit_id":"$ID",${kStatement}}`)),
  post_proofs_verify_batch:
    kCircuit +
    call("proofs/verify/batch", ...json(`{"circuit_id":"$ID","proofs":[{${kStatement}}]}`)),
  get_proofs_id: asNewOwner(
    kCircuit +
      kProvingKey +
      kGenerator +
      take("PROOF", "proof_id", kWait, ...json(kProofTask)) +
      call("proofs/$PROOF"),
  ),

  ...Object.fromEntries(kWebhookCommands.map(([id, command]) => [id, asNewOwner(command)])),

  post_fl_jobs: call("fl/jobs", ...json(kJob)),
  get_fl_jobs_id: kNewJob + call("fl/jobs/$ID"),
  delete_fl_jobs_id: kNewJob + call("fl/jobs/$ID", kDelete),
  put_fl_jobs_id_model: kNewJob + kModel + call("fl/jobs/$ID/model", "-T -", kSafetensors),
  get_fl_jobs_id_model: kRunningJob + save("fl/jobs/$ID/model", "model.safetensors"),
  get_fl_jobs_id_rounds_n: kRunningJob + call("fl/jobs/$ID/rounds/1"),
  post_fl_jobs_id_pause: kRunningJob + call("fl/jobs/$ID/pause", kPost),
  post_fl_jobs_id_resume:
    kRunningJob + prepare("fl/jobs/$ID/pause", kPost) + call("fl/jobs/$ID/resume", kPost),
  get_fl_jobs_id_secure_charter: kSecureJob + call("fl/jobs/$ID/secure/charter"),
  get_fl_jobs_id_secure_prompt: kSecureJob + call("fl/jobs/$ID/secure/prompt?client_id=a"),
  put_fl_jobs_id_secure_attempts_attempt_message: `${kSecureSigner}openssl rand 96 | sign a keys |
  ${call(`${kAttempt}/message`, "-T -", kJson)}`,
  put_fl_jobs_id_secure_attempts_attempt_update:
    kSecureUpload +
    call(
      `${kAttempt}/update`,
      '--url-query "message=$MESSAGE" -T "$KEYS/masked"',
      "-H 'Content-Type: application/octet-stream'",
    ),
  post_fl_jobs_id_stop: kRunningJob + call("fl/jobs/$ID/stop", kPost),
  post_fl_jobs_id_extend: kRunningJob + call("fl/jobs/$ID/extend", ...json({ rounds: 5 })),
  post_fl_jobs_id_announce: kRunningJob + call("fl/jobs/$ID/announce?client_id=me", kPost),
  get_fl_jobs_id_rounds_n_receipt: kTrainedJob + call("fl/jobs/$ID/rounds/1/receipt"),
  get_fl_jobs_id_rounds_n_opening: kTrainedJob + call("fl/jobs/$ID/rounds/1/opening"),
  get_fl_jobs_id_rounds_n_files_sha256:
    kTrainedJob +
    take("HASH", "sha256", "fl/jobs/$ID/rounds/1/opening") +
    save("fl/jobs/$ID/rounds/1/files/$HASH", "update.safetensors"),
  get_fl_jobs_id_clients: kTrainedJob + call("fl/jobs/$ID/clients"),
  get_fl_jobs_id_metrics: kTrainedJob + call("fl/jobs/$ID/metrics"),
  put_fl_jobs_id_rounds_n_evaluation:
    kTrainedJob +
    call(
      "fl/jobs/$ID/rounds/1/evaluation?client_id=me",
      "-X PUT",
      ...json({ num_samples: 10, metrics: { auc: 0.875 } }),
    ),
  post_fl_jobs_id_rounds_n_updates:
    kRunningJob + kModel + call(kUpdate, "--data-binary @-", kSafetensors),
};

const kAsNewOwner = "It works as a new owner, so that your own circuits stay as they are.";
const kOfSnarkjs = "Needs these files of a circom circuit:";
const kKeyNote = `${kOfSnarkjs} \`verification_key.json\`, \`circuit.zkey\`. ${kAsNewOwner}`;
const kGeneratorNote = `${kOfSnarkjs} \`verification_key.json\`, \`circuit.wasm\`. ${kAsNewOwner}`;
const kProofNote = `${kOfSnarkjs} \`verification_key.json\`, \`proof.json\`, \`public.json\`.`;
const kOfScore = "Needs these files of the example in docs/guides/circuits.md:";
const kTakesLease =
  "On a mesh where tasks of priority 9 and at most 64 MiB are waiting, this node may be given one of them instead of its own.";
const kOnlyFormat = "Shows the format with random bytes. Real sites use the Python package.";
const kRestored = "Needs a server that was restored from a backup; any other responds with 404.";

/**
 * Notes to read before pasting a command. The test provides the files named here.
 * @type {Record<string, string>}
 */
const kNotes = {
  get_events: "Runs until you press Ctrl-C.",
  post_nodes_id_leases: "The node is drained first, so that it takes none of your tasks.",
  post_nodes_id_results: kTakesLease,
  post_tasks_id_result: kTakesLease,
  post_tasks_id_result_files: kTakesLease,
  put_fl_jobs_id_secure_attempts_attempt_message: kOnlyFormat,
  put_fl_jobs_id_secure_attempts_attempt_update: kOnlyFormat,
  "get_join_machine-code_architecture": "Needs a release; other builds respond with 404.",
  get_log_ended_log_checkpoint: kRestored,
  get_log_ended_log_key: kRestored,
  get_log_ended_log_tile_path___: kRestored,
  "put_circuits_id_proving-key": kKeyNote,
  "get_circuits_id_proving-key": kKeyNote,
  "put_circuits_id_witness-generator": kGeneratorNote,
  "get_circuits_id_witness-generator": kGeneratorNote,
  ...Object.fromEntries(kWebhookCommands.map(([id]) => [id, kWebhookNote])),
  post_proofs_verify: kProofNote,
  post_proofs_verify_batch: kProofNote,
  get_proofs_id: `${kOfSnarkjs} \`verification_key.json\`, \`circuit.zkey\`, \`circuit.wasm\`, \`input.json\`. ${kAsNewOwner}`,
  put_circuits_id_manifest: `${kOfScore} \`score.key.json\`, \`score.json\`. ${kAsNewOwner}`,
  get_tasks_id_opening: `${kOfScore} \`score.key.json\`, \`score.zkey\`, \`score.witness.wasm\`, \`score.json\`, \`score.wasm\`. ${kAsNewOwner}`,
};

/**
 * Returns the example of a route, or null if it has none. A GET without parameters in its path
 * needs no entry above.
 * @param {OpenApi.Route} route
 * @returns {{command: string, note?: string} | null}
 */
export function exampleOf({ method, path, operation }) {
  const id = operation.operationId;
  if (id in kCommands) return { command: kCommands[id], note: kNotes[id] };
  if (method !== "get" || path.includes("{")) return null;
  const authorization = operation.security.length > 0 ? '-H "$AUTH" ' : "";
  return { command: `curl ${authorization}"$URL${path}"` };
}
