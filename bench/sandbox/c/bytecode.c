// SPDX-License-Identifier: Apache-2.0
// An interpreter with a switch: a stack machine counts the steps of Collatz sequences.
#include "bench.h"

typedef enum { kPush, kLoad, kStore, kAdd, kMultiply, kShift, kAnd, kJump, kIfZero, kHalt } Opcode;

typedef struct {
  Opcode opcode;
  int32_t operand;
} Instruction;

enum { kNumber, kSteps, kVariables };        // variables
enum { kLoop = 0, kEven = 19, kDone = 24 };  // jump targets

// clang-format off
static const Instruction collatz[] = {
    [kLoop] = {kLoad, kNumber}, {kPush, -1}, {kAdd, 0}, {kIfZero, kDone},
    {kLoad, kSteps}, {kPush, 1}, {kAdd, 0}, {kStore, kSteps},
    {kLoad, kNumber}, {kPush, 1}, {kAnd, 0}, {kIfZero, kEven},
    {kLoad, kNumber}, {kPush, 3}, {kMultiply, 0}, {kPush, 1}, {kAdd, 0}, {kStore, kNumber},
    {kJump, kLoop},
    [kEven] = {kLoad, kNumber}, {kPush, 1}, {kShift, 0}, {kStore, kNumber}, {kJump, kLoop},
    [kDone] = {kHalt, 0}};

// Runs a program. It is not inlined, so that the compiler cannot specialise it for one program.
__attribute__((noinline)) void interpret(const Instruction* program, int64_t* variables) {
  int64_t stack[16];
  int64_t* top = stack;
  for (const Instruction* next = program;;) {
    const Instruction instruction = *next++;
    switch (instruction.opcode) {
      case kPush:     *++top = instruction.operand; break;
      case kLoad:     *++top = variables[instruction.operand]; break;
      case kStore:    variables[instruction.operand] = *top--; break;
      case kAdd:      --top; top[0] += top[1]; break;
      case kMultiply: --top; top[0] *= top[1]; break;
      case kShift:    --top; top[0] >>= top[1]; break;
      case kAnd:      --top; top[0] &= top[1]; break;
      case kJump:     next = program + instruction.operand; break;
      case kIfZero:   if (*top-- == 0) next = program + instruction.operand; break;
      case kHalt:     return;
    }
  }
}
// clang-format on

int main(int argc, char** argv) {
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    for (int i = 0; i < 500; ++i) {
      int64_t variables[kVariables] = {[kNumber] = 1 + random_bits() % 1000000};
      interpret(collatz, variables);
      checksum = mix(checksum, (uint32_t)variables[kSteps]);
    }
  }
  printf("%u\n", checksum);
}
