// SPDX-License-Identifier: Apache-2.0
// Sends each message back after its delay. See timers.js.

addEventListener("message", ({ data }) => setTimeout(() => postMessage(data), data.ms));
