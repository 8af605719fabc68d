// SPDX-License-Identifier: Apache-2.0
// Many short calls: builds formulas as trees, differentiates them and evaluates the derivatives.
#include "bench.h"

enum { kDepth = 13, kMaxNodes = 6 << kDepth };

typedef enum { kConstant, kVariable, kSum, kProduct } Kind;

typedef struct Node {
  Kind kind;
  uint32_t value;
  const struct Node* left;
  const struct Node* right;
} Node;

static Node arena[kMaxNodes];
static int used;

static const Node* make(Kind kind, uint32_t value, const Node* left, const Node* right) {
  arena[used] = (Node){kind, value, left, right};
  return &arena[used++];
}

static const Node* constant(uint32_t value) { return make(kConstant, value, NULL, NULL); }

// Returns a formula whose levels are sums and products in turn.
static const Node* formula(int depth) {
  if (depth == 0) {
    return random_bits() % 8 == 0 ? make(kVariable, 0, NULL, NULL) : constant(random_bits());
  }
  const Node* left = formula(depth - 1);
  const Node* right = formula(depth - 1);
  return make(depth % 2 == 0 ? kSum : kProduct, 0, left, right);
}

static const Node* derivative(const Node* node) {
  if (node->kind == kConstant || node->kind == kVariable) return constant(node->kind == kVariable);
  const Node* left = derivative(node->left);
  const Node* right = derivative(node->right);
  if (node->kind == kProduct) {
    left = make(kProduct, 0, left, node->right);
    right = make(kProduct, 0, node->left, right);
  }
  return make(kSum, 0, left, right);
}

static uint32_t evaluate(const Node* node, uint32_t x) {
  if (node->kind == kConstant) return node->value;
  if (node->kind == kVariable) return x;
  const uint32_t left = evaluate(node->left, x);
  const uint32_t right = evaluate(node->right, x);
  return node->kind == kSum ? left + right : left * right;
}

int main(int argc, char** argv) {
  uint32_t checksum = 0;
  for (int round = repetitions(argc, argv); round > 0; --round) {
    used = 0;
    const Node* slope = derivative(formula(kDepth));
    for (uint32_t x = 0; x < 4; ++x) checksum = mix(checksum, evaluate(slope, x));
  }
  printf("%u\n", checksum);
}
