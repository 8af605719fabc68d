// SPDX-License-Identifier: Apache-2.0
// Only scripts/check-web reads this file.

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
    examples?: unknown[];
    oneOf?: Schema[];
    anyOf?: Schema[];
    allOf?: Schema[];
    items?: Schema;
    required?: string[];
    /** `true` allows any value. */
    properties?: Record<string, Schema | true>;
    additionalProperties?: Schema | boolean;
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
