// SPDX-License-Identifier: Apache-2.0
// A red-black tree that splits full nodes on the way down. It takes the shape of glibc's, which
// programs see through the root and through twalk. musl's is an AVL tree.
#include <search.h>
#include <stdbool.h>
#include <stdlib.h>

/// musl's tfind and tdestroy rely on the first two members.
typedef struct Node {
  const void* key;
  struct Node* child[2];
  bool red;
} Node;

typedef int (*Comparison)(const void*, const void*);

/// A path lists the links from the root to a node. This suffices for 2^32 nodes.
enum { MAX_PATH = 70 };

static bool is_red(const Node* node) { return node && node->red; }

/// Puts the child on that side in its parent's place, and exchanges their colours.
static void lift(Node** link, bool side) {
  Node *parent = *link, *child = parent->child[side];
  const bool red = parent->red;
  parent->child[side] = child->child[!side];
  parent->red = child->red;
  child->child[!side] = parent;
  child->red = red;
  *link = child;
}

static bool side_at(Node** path[], int depth) {
  return path[depth] == &(*path[depth - 1])->child[1];
}

/// Makes the last node of the path red, rebalances, and returns that node's new depth.
static int make_red(Node** path[], int depth) {
  (*path[depth])->red = true;
  if (depth < 2 || !is_red(*path[depth - 1])) return depth;
  const bool outer = side_at(path, depth - 1), inner = side_at(path, depth);
  if (inner != outer) lift(path[depth - 1], inner);
  lift(path[depth - 2], outer);
  path[depth - 1] = path[depth];
  return inner == outer ? depth - 1 : depth - 2;
}

void* tsearch(const void* key, void** root, Comparison compare) {
  if (!root) return NULL;
  Node **path[MAX_PATH], *node = *root;
  int depth = 0;
  path[0] = (Node**)root;
  if (node) node->red = false;
  while ((node = *path[depth])) {
    const int order = compare(key, node->key);
    if (order == 0) return node;
    if (is_red(node->child[0]) && is_red(node->child[1])) {
      node->child[0]->red = node->child[1]->red = false;
      depth = make_red(path, depth);
    }
    path[++depth] = &node->child[order > 0];
  }
  node = *path[depth] = malloc(sizeof *node);
  *node = (Node){key};
  make_red(path, depth);
  return node;
}

/// Rebalances after the subtree at the end of the path has lost a black node.
static void restore_height(Node** path[], int depth) {
  for (; depth > 0 && !is_red(*path[depth]); --depth) {
    const bool far = !side_at(path, depth);
    Node* parent = *path[depth - 1];
    if (is_red(parent->child[far])) {
      lift(path[depth - 1], far);
      path[depth] = &(*path[depth - 1])->child[!far];
      ++depth;
    }
    Node* sibling = parent->child[far];
    if (is_red(sibling->child[0]) || is_red(sibling->child[1])) {
      if (!is_red(sibling->child[far])) lift(&parent->child[far], !far);
      lift(path[depth - 1], far);
      (*path[depth - 1])->child[far]->red = false;
      return;
    }
    sibling->red = true;
  }
  if (*path[depth]) (*path[depth])->red = false;
}

void* tdelete(const void* key, void** root, Comparison compare) {
  if (!root) return NULL;
  Node **path[MAX_PATH], *found;
  int depth = 0, order;
  path[0] = (Node**)root;
  while ((found = *path[depth]) && (order = compare(key, found->key)) != 0) {
    path[++depth] = &found->child[order > 0];
  }
  if (!found) return NULL;
  Node *parent = depth > 0 ? *path[depth - 1] : found, *removed = found;
  if (found->child[0] && found->child[1]) {
    // The next larger key moves up, and its node is removed instead.
    for (int side = 1; removed->child[side]; side = 0) {
      path[++depth] = &removed->child[side];
      removed = removed->child[side];
    }
    found->key = removed->key;
  }
  *path[depth] = removed->child[0] ?: removed->child[1];
  if (!removed->red) restore_height(path, depth);
  free(removed);
  return parent;
}

static void walk(const Node* node, void (*visit)(const void*, VISIT, int), int depth) {
  if (!node) return;
  if (!node->child[0] && !node->child[1]) return visit(node, leaf, depth);
  visit(node, preorder, depth);
  walk(node->child[0], visit, depth + 1);
  visit(node, postorder, depth);
  walk(node->child[1], visit, depth + 1);
  visit(node, endorder, depth);
}

void twalk(const void* root, void (*visit)(const void*, VISIT, int)) { walk(root, visit, 0); }
