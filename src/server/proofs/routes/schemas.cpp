// SPDX-License-Identifier: Apache-2.0
// Schemas of circuits and proofs. They have no record descriptions, because zk parses each format
// itself.
#include "rest/openapi_schemas.hpp"

namespace vcp::rest {
namespace {

constexpr const char* kCircuitRegistration = R"({
  "description": "For snarkjs, verification_key.json, either directly or as `key`. For gnark and arkworks, the key as the tool serializes it, compressed or not. For RISC Zero and SP1, the program's id.",
  "anyOf": [
    {"$ref": "#/components/schemas/SnarkjsKey"},
    {
      "type": "object",
      "required": ["format", "key"],
      "additionalProperties": false,
      "properties": {
        "format": {"type": "string", "const": "snarkjs"},
        "key": {"$ref": "#/components/schemas/SnarkjsKey"}
      }
    },
    {
      "type": "object",
      "required": ["format", "key"],
      "additionalProperties": false,
      "properties": {
        "format": {"type": "string", "enum": ["gnark", "arkworks"]},
        "key": {"$ref": "#/components/schemas/Base64"}
      }
    },
    {
      "type": "object",
      "required": ["format", "image_id"],
      "additionalProperties": false,
      "properties": {
        "format": {"type": "string", "const": "risc0"},
        "image_id": {"type": "string", "pattern": "^(0x)?[0-9a-fA-F]{64}$"}
      }
    },
    {
      "type": "object",
      "required": ["format", "program_vkey"],
      "additionalProperties": false,
      "properties": {
        "format": {"type": "string", "const": "sp1"},
        "program_vkey": {"type": "string", "pattern": "^(0x)?[0-9a-fA-F]{64}$"}
      }
    }
  ]
})";

constexpr const char* kSnarkjsKey = R"({
  "type": "object",
  "description": "verification_key.json from snarkjs. Versions before 0.3 call the protocol `groth`, name no curve and spell alpha `alfa`.",
  "required": ["protocol", "nPublic", "vk_beta_2", "vk_gamma_2", "vk_delta_2", "IC"],
  "additionalProperties": false,
  "properties": {
    "protocol": {"type": "string", "enum": ["groth16", "groth"]},
    "curve": {"type": "string", "const": "bn128"},
    "nPublic": {"type": "integer", "minimum": 0, "maximum": 4096},
    "vk_alpha_1": {"type": "array", "items": {}},
    "vk_beta_2": {"type": "array", "items": {}},
    "vk_gamma_2": {"type": "array", "items": {}},
    "vk_delta_2": {"type": "array", "items": {}},
    "vk_alphabeta_12": {"description": "Ignored."},
    "vk_alfa_1": {
      "type": "array", "items": {}, "description": "In old keys, instead of `vk_alpha_1`."
    },
    "vk_alfabeta_12": {"description": "Ignored."},
    "IC": {"type": "array", "minItems": 1, "maxItems": 4097, "items": {"type": "array", "items": {}}}
  }
})";

constexpr const char* kCircuitManifest = R"({
  "type": "object",
  "description": "The .json file that `vcp circuits compile` writes, unchanged.",
  "required": ["module", "function", "options", "r1cs", "witness_generator", "public_signals"],
  "additionalProperties": true,
  "properties": {
    "module": {"$ref": "#/components/schemas/Digest"},
    "function": {"type": "string", "minLength": 1},
    "options": {"type": "object"},
    "r1cs": {"$ref": "#/components/schemas/Digest"},
    "witness_generator": {"$ref": "#/components/schemas/Digest"},
    "public_signals": {"type": "array", "items": {"type": "object"}}
  }
})";

constexpr const char* kOpening = R"({
  "type": "object",
  "required": ["commitment", "salt", "args"],
  "properties": {
    "commitment": {"type": "string", "pattern": "^(0|[1-9][0-9]*)$"},
    "salt": {"type": "string", "pattern": "^(0|[1-9][0-9]*)$"},
    "args": {"type": "array", "description": "All arguments; empty if the private value is the input.", "items": {}}
  }
})";

constexpr const char* kProofStatement = R"({
  "type": "object",
  "description": "A proof and what it proves: `public_signals` for a key, `journal` for RISC Zero, `public_values` for SP1.",
  "required": ["proof"],
  "properties": {
    "proof": {"$ref": "#/components/schemas/ProofData"},
    "public_signals": {"$ref": "#/components/schemas/PublicSignals"},
    "journal": {"$ref": "#/components/schemas/PublicBytes"},
    "public_values": {"$ref": "#/components/schemas/PublicBytes"}
  }
})";

constexpr const char* kProofData = R"({
  "description": "For snarkjs, the object in proof.json. For gnark, arkworks and SP1, the proof's bytes; for RISC Zero, those of the seal. Bytes are base64, or hexadecimal digits after `0x`."
})";

constexpr const char* kPublicBytes = R"({
  "type": "string",
  "description": "Base64, or hexadecimal digits after `0x`. If a receipt would be valid only with that `0x`, the response is 422 and says so."
})";

constexpr const char* kPublicSignals = R"({
  "type": "array",
  "maxItems": 4096,
  "items": {"type": "string", "pattern": "^(0|[1-9][0-9]*)$"}
})";

constexpr const char* kProofVerification = R"({
  "type": "object",
  "description": "A proof, what it proves, and the circuit to verify it against.",
  "required": ["circuit_id", "proof"],
  "additionalProperties": false,
  "properties": {
    "circuit_id": {"$ref": "#/components/schemas/Digest"},
    "proof": {"$ref": "#/components/schemas/ProofData"},
    "public_signals": {"$ref": "#/components/schemas/PublicSignals"},
    "journal": {"$ref": "#/components/schemas/PublicBytes"},
    "public_values": {"$ref": "#/components/schemas/PublicBytes"},
    "task_id": {"type": "string", "maxLength": 128, "description": "Any text, returned unchanged."}
  }
})";

constexpr const char* kProofVerdict = R"({
  "type": "object",
  "required": ["valid", "circuit_id", "verified_at", "verification_time_ms"],
  "properties": {
    "valid": {"type": "boolean"},
    "circuit_id": {"$ref": "#/components/schemas/Digest"},
    "task_id": {"type": "string", "description": "As sent."},
    "verified_at": {"$ref": "#/components/schemas/Time"},
    "verification_time_ms": {"type": "number", "minimum": 0},
    "reason": {"type": "string", "description": "Why the proof is not valid."}
  }
})";

constexpr const char* kProofBatch = R"({
  "type": "object",
  "required": ["circuit_id", "proofs"],
  "additionalProperties": false,
  "properties": {
    "circuit_id": {"$ref": "#/components/schemas/Digest"},
    "proofs": {
      "type": "array",
      "maxItems": 10000,
      "items": {"$ref": "#/components/schemas/ProofStatement"}
    }
  }
})";

constexpr const char* kProofVerdicts = R"({
  "type": "object",
  "required": ["results"],
  "properties": {
    "results": {
      "type": "array",
      "items": {
        "type": "object",
        "required": ["index", "valid"],
        "properties": {
          "index": {"type": "integer", "minimum": 0},
          "valid": {"type": "boolean"},
          "reason": {"type": "string", "description": "Why the proof is not valid."}
        }
      }
    }
  }
})";

constexpr const char* kProof = R"({
  "type": "object",
  "required": ["proof_id", "task_id", "circuit_id", "proof"],
  "properties": {
    "proof_id": {
      "allOf": [{"$ref": "#/components/schemas/Digest"}],
      "description": "The SHA-256 of the members `circuit_id`, `proof` and `public_signals` in canonical JSON (RFC 8785)."
    },
    "task_id": {"$ref": "#/components/schemas/TaskId"},
    "circuit_id": {"$ref": "#/components/schemas/Digest"},
    "proof": {"$ref": "#/components/schemas/ProofData"},
    "public_signals": {
      "type": "array",
      "items": {"type": "string"},
      "description": "Left out for zkVM proofs, which prove the task's output."
    }
  }
})";

constexpr const char* kBinding = R"({
  "type": "string",
  "pattern": "^(any|literal:(0|[1-9][0-9]*)|(module_sha256|input_sha256|output_sha256|task_id)\\.(hi|lo)|output\\[(0|[1-9][0-9]*)\\])$",
  "description": "What a public signal must be. `hi` and `lo` are the first and last 16 bytes of a hash as a big-endian number; for `task_id`, of the SHA-256 of the id as text. `output[i]` is element i of the output, parsed as a JSON array of at most 4 MiB: an integer below the order of BN254's scalar field. `literal:N` is the decimal number N, and `any` allows anything."
})";

}  // namespace

std::vector<Schema> proof_schemas() {
  return {{"CircuitRegistration", kCircuitRegistration},
          {"SnarkjsKey", kSnarkjsKey},
          {"CircuitManifest", kCircuitManifest},
          {"Opening", kOpening},
          {"ProofStatement", kProofStatement},
          {"ProofData", kProofData},
          {"PublicSignals", kPublicSignals},
          {"PublicBytes", kPublicBytes},
          {"ProofVerification", kProofVerification},
          {"ProofVerdict", kProofVerdict},
          {"ProofBatch", kProofBatch},
          {"ProofVerdicts", kProofVerdicts},
          {"Proof", kProof},
          {"Binding", kBinding}};
}

}  // namespace vcp::rest
