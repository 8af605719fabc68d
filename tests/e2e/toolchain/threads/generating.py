# SPDX-License-Identifier: Apache-2.0
"""Generates C++ programs whose threads wait anywhere, and whose output is the same in any order."""

import random
import re

START = r"""
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <functional>
#include <future>
#include <stdexcept>
#include <thread>
#include <vector>

typedef long Lanes __attribute__((vector_size(16)));
struct Queue {
  std::mutex lock;
  std::condition_variable changed;
  std::deque<long> items;
  void push(long item) {
    std::unique_lock held{lock};
    changed.wait(held, [&] { return items.size() < 2; });
    items.push_back(item);
    changed.notify_all();
  }
  long pop() {
    std::unique_lock held{lock};
    changed.wait(held, [&] { return !items.empty(); });
    const long item = items.front();
    items.pop_front();
    changed.notify_all();
    return item;
  }
};
thread_local unsigned long trace;
thread_local Queue* answers;
Queue questions, all_answers[3];
std::recursive_mutex shared_lock;
std::atomic<long> counted;
long note(long value) { return (trace = trace * 1000003 + value) >> 40; }
long ask(long value) {
  questions.push((value & 0xffff) * 4 + (answers - all_answers));
  return note(answers->pop());
}
long nap(long value) { return std::this_thread::sleep_for(std::chrono::microseconds(1)), value; }
struct Guard {
  long value;
  ~Guard() { note(ask(value) + std::uncaught_exceptions()); }
};
"""
END = r"""
int main() {
  std::thread server{[] {
    for (long one; (one = questions.pop()) >= 0;) all_answers[one % 4].push(one / 4 * 3 + 1);
  }};
  std::vector<std::future<unsigned long>> results;
  for (int number = 0; number < 3; ++number) {
    results.push_back(std::async(std::launch::async, [number] {
      answers = all_answers + number;
      for (int round = 0; round < 3; ++round) {
        for (auto* function : {FUNCTIONS}) {
          try {
            note(function(number + round, trace >> 50, 0.5));
          } catch (long thrown) {
            note(thrown);
          } catch (const std::exception& error) {
            note(*error.what());
          }
        }
      }
      return trace;
    }));
  }
  for (auto& one : results) printf("%lu\n", one.get());
  questions.push(-1);
  server.join();
  printf("%ld\n", counted.load());
}
"""
# V stands for a value without side effects, W for one that waits, and S for a statement.
VALUES = ["a", "b", "(long)x % 99", "lanes[1]", "cells[a & 3]", "(V + V)", "(V ^ V)", "(V & 7) * V"]
WAITS = ["ask(V)", "nap(V)", "(std::this_thread::yield(), V)", "ask(W)", "(V & 1 ? W : V)"]
SIMPLE = [
    "a = (V + W) % 1000;",
    "b = V - W; b %= 1000;",
    "x = x / 2 + W % 64;",
    "lanes = (lanes + Lanes{W, 1}) % 1000;",
    "cells[b & 3] = W % 1000;",
    "note(V); counted += V & 7;",
    "if (V % 5 == 0) throw V;",
    'if (W % 7 == 0) throw std::runtime_error("thrown");',
    "if (V % 9 == 0) return W;",
]
NESTED = [
    "{ S S }",
    "{ S S S }",
    "if (W & 1) { S } else { S }",
    "for (int i = 0; i < 2; ++i) { S if (V % 5 == i) continue; S }",
    "switch (V & 7) { case 0: S case 1: S break; case 2: case 5: S break; case 3: default: S }",
    "{ const Guard guard{V}; S S }",
    "{ std::lock_guard held{shared_lock}; S }",
    "try { S S } catch (long thrown) { S note(thrown); }",
    "try { S } catch (const std::exception& error) { S note(*error.what()); throw; }",
    "try { S } catch (...) { const Guard guard{W}; S }",
    "b = std::function<long()>{[&]() -> long { S return V; }}() % 1000;",
]
FUNCTION = """
long f{number}(long a, long b, double x) {{
  Lanes lanes = {{a, b}};
  long cells[4] = {{1, 2, a, b}};
  {body}
  return a + b + x + lanes[0] + cells[1];
}}"""


def program(chance: random.Random, functions: int = 12) -> str:
    def expand(text: str, depth: int, callees: list[str]) -> str:
        def choose(found: re.Match[str]) -> str:
            if found[0] == "S":
                forms = [*SIMPLE, *callees] if depth <= 0 or chance.random() < 0.2 else NESTED
            else:
                forms = {"V": VALUES, "W": WAITS}[found[0]][: None if depth > -2 else 3]
            return expand(chance.choice(forms), depth - 1, callees)

        return re.sub(r"\b[VWS]\b", choose, text)

    texts = []
    for number in range(functions):
        callees = [f"a = (V + f{one}(V, b, x)) % 1000;" for one in range(min(number, 3))]
        texts.append(FUNCTION.format(number=number, body=expand("S S", 2, callees)))
    names = ", ".join(f"f{one}" for one in range(functions))
    return START + "".join(texts) + END.replace("FUNCTIONS", names)
