// SPDX-License-Identifier: Apache-2.0
// A session with the types that openapi-typescript makes of /openapi.json: URL TOKEN MODULE.
import { readFileSync } from "node:fs";
import createClient from "openapi-fetch";
import type { components, paths } from "./vcp";

function expect(truth: unknown, what: unknown): asserts truth {
  if (!truth) throw new Error(JSON.stringify(what));
}

async function main([url, token, module]: string[]) {
  const client = createClient<paths>({
    baseUrl: url,
    headers: { Authorization: `Bearer ${token}` },
  });

  const health = await client.GET("/api/v1/health");
  expect(health.data?.status === "healthy", health.error);

  const binary = readFileSync(module!);
  const uploaded = await client.POST("/api/v1/modules", {
    body: binary as unknown as string,
    bodySerializer: (bytes) => bytes,
    headers: { "Content-Type": "application/wasm" },
  });
  expect(uploaded.data, uploaded.error);

  const submission: components["schemas"]["TaskSubmission"] = {
    task_type: "wasm_execution",
    module_id: uploaded.data.module_id,
    inputs: { any: "thing" },
    requirements: { min_nodes: 1, max_execution_time_sec: 30 },
  };
  const created = await client.POST("/api/v1/tasks", {
    params: { query: { wait: 30 } },
    body: submission,
  });
  expect(created.data?.status === "completed", created.error ?? created.data);
  expect(created.data.result?.output_text === '{"any":"thing"}', created.data);
  expect(created.data.answers?.[0]?.status === "ok", created.data);

  const id = created.data.task_id;
  const output = await client.GET("/api/v1/tasks/{id}/output", {
    params: { path: { id } },
    parseAs: "text",
  });
  expect(output.data === '{"any":"thing"}', output.error);

  const job = await client.POST("/api/v1/fl/jobs", {
    body: {
      name: "digits",
      rounds: 2,
      strategy: { name: "fedprox", mu: 0.5 },
      min_clients: 1,
      round_timeout_sec: 60,
    },
  });
  expect(job.data?.strategy.mu === 0.5, job.error ?? job.data);

  const refused = await client.POST("/api/v1/tasks", { body: { ...submission, priority: 99 } });
  expect(refused.error?.errors?.[0]?.pointer === "/priority", refused);
  console.log("works");
}

main(process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
