// SPDX-License-Identifier: Apache-2.0
#include "function_body.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "values.hpp"

namespace vcp::wasm {
namespace {

/// Reads the alignment and offset of a load or store, and returns the offset.
[[gnu::always_inline]] inline std::uint64_t read_memory_argument(Reader& in) {
  const std::uint32_t alignment = in.u32();
  if ((alignment & 0x40U) != 0) refuse("multiple memories are not supported");
  return in.u64();
}

void read_memory_index(Reader& in) {
  if (in.byte() != 0) refuse("multiple memories are not supported");
}

/// Reads the rest of an instruction with the prefix 0xfc.
[[gnu::always_inline]] inline void read_prefixed_instruction(Reader& in, Instruction& next) {
  const std::uint32_t opcode = in.u32();
  if (opcode >= 19 && opcode <= 22) refuse("wide arithmetic is not supported");
  if (opcode > 17) in.malformed(fmt::format("unknown instruction 0xfc {:#x}", opcode));
  next.opcode = static_cast<std::uint16_t>(0xfc00U + opcode);
  if (opcode <= 7) return;             // saturating conversions
  if (opcode == 10 || opcode == 11) {  // memory.copy, memory.fill
    read_memory_index(in);
  } else {
    next.immediate = in.u32();  // a segment or a table
  }
  if (opcode == 8 || opcode == 10) read_memory_index(in);  // memory.init, memory.copy
  if (opcode == 12 || opcode == 14) in.u32();              // table.init, table.copy
}

/// Reads the rest of an instruction with the prefix 0xfd, and returns its opcode.
std::uint32_t read_vector_instruction(Reader& in) {
  const std::uint32_t opcode = in.u32();
  if (opcode <= 0x0b || opcode == 0x5c || opcode == 0x5d) {
    read_memory_argument(in);
  } else if (opcode == 0x0c || opcode == 0x0d) {  // v128.const, i8x16.shuffle
    in.take(16);
  } else if (opcode >= 0x15 && opcode <= 0x22) {  // lane extraction and replacement
    in.byte();
  } else if (opcode >= 0x54 && opcode <= 0x5b) {  // lane loads and stores
    read_memory_argument(in);
    in.byte();
  } else if (opcode > 0x113) {  // the highest relaxed SIMD opcode
    in.malformed(fmt::format("unknown instruction 0xfd {:#x}", opcode));
  }
  return opcode;
}

[[noreturn]] void refuse_opcode(const Reader& in, std::uint8_t opcode) {
  switch (opcode) {
    case 0x06:  // try
    case 0x07:  // catch
    case 0x09:  // rethrow
    case 0x18:  // delegate
    case 0x19:  // catch_all
      refuse(
          fmt::format("legacy exceptions are not supported (used before byte {}): compile with "
                      "clang 22 and -mllvm -wasm-use-legacy-eh=false, or with -fno-exceptions",
                      in.offset()));
    case 0xfe:
      refuse(
          fmt::format("shared memory and atomics are not supported (used before byte {}): compile "
                      "without threads",
                      in.offset()));
    case 0xfb:
    case 0xd3:  // ref.eq
      refuse(fmt::format("GC is not supported (used before byte {})", in.offset()));
    case 0x14:  // call_ref
    case 0x15:  // return_call_ref
    case 0xd4:  // ref.as_non_null
    case 0xd5:  // br_on_null
    case 0xd6:  // br_on_non_null
      refuse(fmt::format(
          "typed function references, part of GC, are not supported (used before byte {})",
          in.offset()));
    case 0xe0:
    case 0xe1:
    case 0xe2:
    case 0xe3:
    case 0xe4:
    case 0xe5:
      refuse(fmt::format("stack switching is not supported (used before byte {})", in.offset()));
    default:
      in.malformed(fmt::format("unknown instruction {:#x}", opcode));
  }
}

/// Decodes a function body (Core 2.0, section 5.4) and enforces the limits on its shape. Passes the
/// locals, the labels of each instruction and the instructions to `Sink`, in the order of the
/// binary. Every function that fills in an Instruction is inlined, so that the members that the
/// sink ignores are never stored.
template <class Sink>
class BodyDecoder {
 public:
  BodyDecoder(const DecodedModule& module, std::size_t index, const ShapeLimits& limits, Sink& sink)
      : in_(module.bodies[index - module.imported_functions]),
        module_(module),
        limits_(limits),
        sink_(sink),
        locals_(module.function_type(index).params.size()) {}

  void run() {
    blocks_.reserve(32);  // deep enough for most functions
    read_locals();
    while (!blocks_.empty()) {
      Instruction next{.offset = static_cast<std::uint32_t>(in_.offset())};
      const std::uint8_t opcode = in_.byte();
      next.opcode = opcode;
      read_immediates(opcode, next);
      sink_.add(next);
    }
    if (!in_.at_end()) in_.malformed("extra bytes after a function body");
    check_product("blocks", deepest_, limits_.nesting_locals);
    check_product("loops", deepest_loop_, limits_.loop_locals);
  }

 private:
  struct Block {
    bool loop = false;
    std::uint32_t handlers = 0;
  };

  void read_locals() {
    const std::uint32_t groups = in_.count("groups of locals", limits_.locals, 2);
    for (std::uint32_t i = 0; i < groups; ++i) {
      const std::uint32_t count = in_.u32();
      locals_ += count;
      if (locals_ > limits_.locals) {
        refuse(fmt::format("a function has {} or more locals; at most {} are allowed", locals_,
                           limits_.locals));
      }
      sink_.add_locals(count, read_value_type(in_));
    }
  }

  [[gnu::always_inline]] void read_immediates(std::uint8_t opcode, Instruction& next) {
    if (opcode >= 0x20 && opcode <= 0x26) {  // locals, globals and tables: the most frequent
      next.immediate = in_.u32();
      return;
    }
    if (opcode >= 0x45 && opcode <= 0xc4) return;  // numeric
    if (opcode >= 0x28 && opcode <= 0x3e) {        // loads and stores
      next.immediate = read_memory_argument(in_);
      return;
    }
    switch (opcode) {
      case 0x00:  // unreachable
      case 0x01:  // nop
      case 0x05:  // else
      case 0x0f:  // return
      case 0x1a:  // drop
      case 0x1b:  // select
      case 0xd1:  // ref.is_null
        return;
      case 0x02:  // block
      case 0x03:  // loop
      case 0x04:  // if
        return enter_block(next);
      case 0x1f:  // try_table
        enter_block(next);
        next.label_count = read_handlers();
        return;
      case 0x08:  // throw
        next.immediate = in_.u32();
        [[fallthrough]];
      case 0x0a:  // throw_ref
        sink_.note_throw();
        return note_handlers();
      case 0x0b:  // end
        return end_block();
      case 0x0c:  // br
      case 0x0d:  // br_if
      case 0xd2:  // ref.func
        next.immediate = in_.u32();
        return;
      case 0x0e:  // br_table
        next.label_count = read_labels();
        return;
      case 0x10:  // call
      case 0x12:  // return_call
        next.immediate = in_.u32();
        return note_call(function_type(next.immediate));
      case 0x11:  // call_indirect
      case 0x13:  // return_call_indirect
        next.immediate = in_.u32();
        note_call(type(next.immediate));
        next.end = in_.u32();
        return;
      case 0x1c:  // select with a type
        if (in_.count("types in a select", 1) == 1) read_value_type(in_);
        return;
      case 0x3f:  // memory.size
      case 0x40:  // memory.grow
        return read_memory_index(in_);
      case 0x41:  // i32.const
      case 0x42:  // i64.const
      case 0x43:  // f32.const
      case 0x44:  // f64.const
        next.immediate = read_number(in_, opcode);
        return;
      case 0xd0:  // ref.null
        if (in_.peek() != kExnref) return read_reference_type(in_);
        in_.byte();
        return;
      case 0xfc:
        return read_prefixed_instruction(in_, next);
      case 0xfd:
        next.immediate = read_vector_instruction(in_);
        return;
      default:
        refuse_opcode(in_, opcode);
    }
  }

  [[gnu::always_inline]] void enter_block(Instruction& block) {
    const std::uint8_t first = in_.peek();
    if (first == 0x40) {
      in_.byte();
    } else if (first >= 0x60 && first <= 0x7f) {
      read_value_type(in_);
      block.results = 1;
    } else {
      const std::int64_t index = in_.s33();
      if (index < 0) refuse("typed references are not supported in block types");
      const FunctionType& signature = type(static_cast<std::uint64_t>(index));
      block.params = static_cast<std::uint16_t>(signature.params.size());
      block.results = static_cast<std::uint16_t>(signature.results.size());
    }
    const bool loop = block.opcode == 0x03;
    blocks_.push_back({.loop = loop});
    deepest_ = std::max(deepest_, blocks_.size());
    loop_depth_ += loop ? 1 : 0;
    deepest_loop_ = std::max(deepest_loop_, loop_depth_);
    if (blocks_.size() > limits_.nesting) {
      refuse(fmt::format("blocks nested {} deep before byte {}; at most {} are allowed",
                         blocks_.size(), in_.offset(), limits_.nesting));
    }
  }

  /// Reads the exception handlers of a `try_table`, which stay in scope until the end of the block.
  /// Returns their number.
  std::uint32_t read_handlers() {
    const std::uint32_t count = in_.count("handlers in a try_table", limits_.nesting, 2);
    for (std::uint32_t i = 0; i < count; ++i) {
      const std::uint8_t kind = in_.byte();
      if (kind > 3) in_.malformed("an unknown kind of handler");
      if (kind < 2) in_.u32();  // the tag
      sink_.add_label(in_.u32());
    }
    blocks_.back().handlers = count;
    handlers_ += count;
    return count;
  }

  void end_block() {
    loop_depth_ -= blocks_.back().loop ? 1 : 0;
    handlers_ -= blocks_.back().handlers;
    blocks_.pop_back();
  }

  /// Reads the labels of a br_table, and returns their number.
  std::uint32_t read_labels() {
    const std::uint32_t targets = in_.u32();
    targets_ += targets;
    if (targets_ > limits_.br_table_targets) {
      refuse(fmt::format(
          "the br_tables have {} or more targets before byte {}; at most {} are allowed", targets_,
          in_.offset(), limits_.br_table_targets));
    }
    for (std::uint64_t i = 0; i <= targets; ++i) sink_.add_label(in_.u32());
    return targets + 1;
  }

  /// Counts the handlers in scope: an instruction that can throw is compiled with an edge to each.
  void note_handlers() {
    call_handlers_ += handlers_;
    if (call_handlers_ > limits_.call_handlers) {
      refuse(
          fmt::format("the calls have {} or more exception handlers before byte {}; at most {} are "
                      "allowed",
                      call_handlers_, in_.offset(), limits_.call_handlers));
    }
  }

  void note_call(const FunctionType& callee) {
    note_handlers();
    call_values_ += callee.params.size() + callee.results.size();
    if (call_values_ > limits_.call_values) {
      refuse(fmt::format("the calls pass {} or more values before byte {}; at most {} are allowed",
                         call_values_, in_.offset(), limits_.call_values));
    }
  }

  const FunctionType& type(std::uint64_t index) const {
    if (index >= module_.types.size()) in_.malformed("an undefined type");
    return module_.types[index];
  }

  const FunctionType& function_type(std::uint64_t function) const {
    if (function >= module_.functions.size()) in_.malformed("an undefined function");
    return module_.function_type(function);
  }

  void check_product(std::string_view what, std::uint64_t depth, std::size_t limit) const {
    if (depth * locals_ > limit) {
      refuse(fmt::format(
          "a function has {} locals and {} nested {} deep; the product must not exceed {}", locals_,
          what, depth, limit));
    }
  }

  Reader in_;
  const DecodedModule& module_;
  const ShapeLimits& limits_;
  Sink& sink_;
  std::uint64_t locals_;
  std::vector<Block> blocks_{Block{}};  // the currently open blocks
  std::size_t deepest_ = 1;
  std::size_t loop_depth_ = 0;
  std::size_t deepest_loop_ = 0;
  std::uint64_t targets_ = 0;
  std::uint64_t call_values_ = 0;
  std::uint64_t handlers_ = 0;  // number of handlers currently in scope
  std::uint64_t call_handlers_ = 0;
};

/// A sink that notes only whether there is a throw instruction.
struct ThrowSink {
  bool& throws;

  void add_locals(std::uint32_t, ValueType) {}
  void add_label(std::uint32_t) {}
  void add(const Instruction&) {}
  void note_throw() { throws = true; }
};

/// A sink that keeps everything, and links each block to its else and its end.
struct FunctionSink {
  DecodedFunction function;
  std::vector<std::uint32_t> open = {};  ///< the indices of the open blocks

  void add_locals(std::uint32_t count, ValueType type) {
    function.locals.insert(function.locals.end(), count, type);
  }
  void add_label(std::uint32_t label) { function.labels.push_back(label); }
  void note_throw() {}

  void add(Instruction next) {
    const auto here = static_cast<std::uint32_t>(function.code.size());
    if ((next.opcode >= 0x02 && next.opcode <= 0x04) || next.opcode == 0x1f) open.push_back(here);
    if (next.opcode == 0x05 && !open.empty()) function.code[open.back()].else_index = here;
    if (next.opcode == 0x0b && !open.empty()) close_block(here);
    if (next.label_count > 0) next.immediate = function.labels.size() - next.label_count;
    function.code.push_back(next);
  }

  void close_block(std::uint32_t end) {
    Instruction& block = function.code[open.back()];
    open.pop_back();
    block.end = end;
    if (block.else_index == 0) {
      block.else_index = end;
    } else {
      function.code[block.else_index].end = end;
    }
  }
};

}  // namespace

void check_function_body(DecodedModule& module, std::size_t index, const ShapeLimits& limits) {
  ThrowSink sink{module.throws};
  BodyDecoder(module, index, limits, sink).run();
}

DecodedFunction decode_function(const DecodedModule& module, std::uint32_t index) {
  FunctionSink sink{.function = {.type = &module.function_type(index), .binary = module.binary}};
  BodyDecoder(module, index, any_shape(), sink).run();
  return std::move(sink.function);
}

}  // namespace vcp::wasm
