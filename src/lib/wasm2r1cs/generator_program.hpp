// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace vcp::wasm2r1cs {

/// Fixed addresses in the witness generator's memory. The circuit's data starts at kData.
struct GeneratorMemory {
  static constexpr std::uint32_t kPrime = 32;  ///< the field order r
  static constexpr std::uint32_t kFromMontgomery =
      1600;                                             ///< 1, the factor to leave Montgomery form
  static constexpr std::uint32_t kToMontgomery = 1632;  ///< 2^512 mod r, the factor to enter it
  static constexpr std::uint32_t kData = 2048;
};

/// The witness generator in WebAssembly text format. The placeholders in braces differ by circuit.
///
/// Numbers are little-endian, and 32-byte numbers are field elements modulo r. Witness values are
/// signed 16-byte integers. If the two highest bits differ, the value stands for the inverse of the
/// integer that results from flipping the second-highest bit. The values involved in hashing are
/// instead stored as field elements, starting at `fields`: the commitment, the salt, and the
/// intermediate values.
constexpr std::string_view kGeneratorProgram = R"wat((module
  (import "runtime" "exceptionHandler" (func $refuse (param i32)))
  (import "runtime" "printErrorMessage" (func $print))
  (memory (export "memory") {pages})
  (global $rule (mut i32) (i32.const 0))     ;; the address of the next rule
  (global $value (mut i32) (i32.const 0))    ;; the address for the next value
  (global $field (mut i32) (i32.const 0))    ;; the address for the next field element
  (global $missing (mut i32) (i32.const 0))  ;; the number of input values not yet set
  (global $message (mut i32) (i32.const 0))  ;; the address of the error message's next character

  (func (export "getVersion") (result i32) (i32.const 2))
  (func (export "getMinorVersion") (result i32) (i32.const 2))
  (func (export "getPatchVersion") (result i32) (i32.const 0))
  (func (export "getFieldNumLen32") (result i32) (i32.const 8))
  (func (export "getSharedRWMemoryStart") (result i32) (i32.const 0))
  (func (export "getWitnessSize") (result i32) (i32.const {witness}))
  (func (export "getInputSize") (result i32) (i32.const {inputs}))
  (func (export "getRawPrime") (call $copy (i32.const 0) (i32.const 32)))
  (func (export "readSharedRWMemory") (param $index i32) (result i32)
    (i32.load (i32.shl (local.get $index) (i32.const 2))))
  (func (export "writeSharedRWMemory") (param $index i32) (param $word i32)
    (i32.store (i32.shl (local.get $index) (i32.const 2)) (local.get $word)))

  (func (export "init") (param $sanity_check i32)
    (global.set $rule (i32.const {rules}))
    (global.set $value (i32.const {first}))
    (global.set $field (i32.add (i32.const {fields}) (i32.const 64)))
    (global.set $missing (i32.const {inputs}))
    (i64.store (i32.const {values}) (i64.const 1))
    (if (i32.eqz (global.get $missing)) (then (call $run) (call $hash))))

  (func (export "getMessageChar") (result i32)
    (local $character i32)
    (local.set $character (i32.load8_u (global.get $message)))
    (global.set $message
      (i32.add (global.get $message) (i32.ne (local.get $character) (i32.const 0))))
    (local.get $character))

  ;; Aborts the calculation with the string at $message and one of circom's error codes.
  (func $fail (param $message i32) (param $code i32)
    (global.set $message (local.get $message))
    (call $print)
    (call $refuse (local.get $code))
    (unreachable))

  ;; Returns the address of the signal whose name has the given hash, or 0. A signal's entry holds
  ;; the two halves of the hash, the number of values, and the address of their descriptors. Each
  ;; descriptor holds the value's address and its width in bits.
  (func $find (param $high i32) (param $low i32) (result i32)
    (local $signal i32)
    (local.set $signal (i32.const {signals}))
    (loop $next
      (if (i32.and (i32.eq (i32.load (local.get $signal)) (local.get $high))
                   (i32.eq (i32.load offset=4 (local.get $signal)) (local.get $low)))
        (then (return (local.get $signal))))
      (local.set $signal (i32.add (local.get $signal) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $signal) (i32.const {signals_end}))))
    (i32.const 0))

  (func (export "getInputSignalSize") (param $high i32) (param $low i32) (result i32)
    (local $signal i32)
    (local.set $signal (call $find (local.get $high) (local.get $low)))
    (if (result i32) (local.get $signal)
      (then (i32.load offset=8 (local.get $signal)))
      (else (i32.const -1))))

  (func (export "setInputSignal") (param $high i32) (param $low i32) (param $index i32)
    (local $signal i32)
    (local.set $signal (call $find (local.get $high) (local.get $low)))
    (if (i32.eqz (local.get $signal)) (then (call $fail (i32.const {nothing}) (i32.const 1))))
    (if (i32.ge_u (local.get $index) (i32.load offset=8 (local.get $signal)))
      (then (call $fail (i32.const {nothing}) (i32.const 6))))
    (if (i32.eqz (global.get $missing)) (then (call $fail (i32.const {nothing}) (i32.const 3))))
    (local.set $signal (i32.add (i32.load offset=12 (local.get $signal))
                                (i32.shl (local.get $index) (i32.const 3))))
    (call $set (i32.load (local.get $signal)) (i32.load offset=4 (local.get $signal)))
    (global.set $missing (i32.sub (global.get $missing) (i32.const 1)))
    (if (i32.eqz (global.get $missing)) (then (call $run) (call $hash))))

  ;; Stores the input that the host has put into the shared buffer. r - x is read as -x.
  (func $set (param $to i32) (param $bits i32)
    (local $low i64) (local $rest i64)
    (if (i32.eqz (local.get $bits))
      (then (call $copy (local.get $to) (i32.const 0)) (return)))
    (local.set $low (i64.load (i32.const 0)))
    (local.set $rest (call $upper (i32.const 0)))
    (if (i64.ne (local.get $rest) (i64.const 0))
      (then
        (call $copy (i32.const 64) (i32.const 32))
        (drop (call $subtract (i32.const 64) (i32.const 0)))
        (local.set $low (i64.load (i32.const 64)))
        (local.set $rest
          (i64.or (call $upper (i32.const 64))
                  (i64.extend_i32_u
                    (i64.gt_u (local.get $low)
                              (i64.shl (i64.const 1)
                                       (i64.extend_i32_u
                                         (i32.sub (local.get $bits) (i32.const 1))))))))
        (local.set $low (i64.sub (i64.const 0) (local.get $low)))
        (if (i32.lt_u (local.get $bits) (i32.const 64))
          (then (local.set $low
            (i64.and (local.get $low)
                     (i64.sub (i64.shl (i64.const 1) (i64.extend_i32_u (local.get $bits)))
                              (i64.const 1)))))))
      (else
        (if (i32.lt_u (local.get $bits) (i32.const 64))
          (then (local.set $rest
            (i64.shr_u (local.get $low) (i64.extend_i32_u (local.get $bits))))))))
    (if (i64.ne (local.get $rest) (i64.const 0))
      (then (call $fail (i32.const {out_of_range}) (i32.const 4))))
    (i64.store (local.get $to) (local.get $low))
    (i64.store offset=8 (local.get $to) (i64.const 0)))

  ;; Returns non-zero if a 32-byte number does not fit in 8 bytes.
  (func $upper (param $at i32) (result i64)
    (i64.or (i64.load offset=8 (local.get $at))
            (i64.or (i64.load offset=16 (local.get $at)) (i64.load offset=24 (local.get $at)))))

  (func (export "getWitness") (param $index i32)
    (local $at i32) (local $low i64) (local $high i64) (local $inverse i32) (local $negative i32)
    (if (i32.ge_u (local.get $index) (i32.const {hashing}))
      (then
        (return (call $copy (i32.const 0)
          (i32.add (i32.const {fields})
                   (i32.shl (i32.add (i32.sub (local.get $index) (i32.const {hashing}))
                                     (i32.const 2))
                            (i32.const 5)))))))
    (if (i32.eq (local.get $index) (i32.const {commitment}))
      (then (return (call $copy (i32.const 0) (i32.const {fields})))))
    (if (i32.eq (local.get $index) (i32.const {salt}))
      (then
        (return (call $copy (i32.const 0) (i32.add (i32.const {fields}) (i32.const 32))))))
    (local.set $at (i32.add (i32.const {values}) (i32.shl (local.get $index) (i32.const 4))))
    (local.set $low (i64.load (local.get $at)))
    (local.set $high (i64.load offset=8 (local.get $at)))
    (local.set $inverse
      (i64.lt_s (i64.xor (local.get $high) (i64.shl (local.get $high) (i64.const 1)))
                (i64.const 0)))
    (if (local.get $inverse)
      (then (local.set $high
        (i64.xor (local.get $high) (i64.const 0x4000000000000000)))))
    (local.set $negative (i64.lt_s (local.get $high) (i64.const 0)))
    (if (local.get $negative)
      (then
        (local.set $high (i64.sub (i64.sub (i64.const 0) (local.get $high))
                                  (i64.extend_i32_u (i64.ne (local.get $low) (i64.const 0)))))
        (local.set $low (i64.sub (i64.const 0) (local.get $low)))))
    (i64.store (i32.const 0) (local.get $low))
    (i64.store (i32.const 8) (local.get $high))
    (i64.store (i32.const 16) (i64.const 0))
    (i64.store (i32.const 24) (i64.const 0))
    (if (i32.and (local.get $inverse)
                 (i64.ne (i64.or (local.get $low) (local.get $high)) (i64.const 0)))
      (then (call $invert)))
    (if (local.get $negative)
      (then
        (call $copy (i32.const 64) (i32.const 32))
        (drop (call $subtract (i32.const 64) (i32.const 0)))
        (call $copy (i32.const 0) (i32.const 64)))))

  ;; The interpreter for the rules. The C++ enumeration Rule describes their encoding.

  (func $byte (result i32)
    (local $at i32)
    (local.set $at (global.get $rule))
    (global.set $rule (i32.add (local.get $at) (i32.const 1)))
    (i32.load8_u (local.get $at)))

  (func $number (result i32)
    (local $number i32) (local $shift i32) (local $byte i32)
    (loop $next
      (local.set $byte (call $byte))
      (local.set $number
        (i32.or (local.get $number)
                (i32.shl (i32.and (local.get $byte) (i32.const 127)) (local.get $shift))))
      (local.set $shift (i32.add (local.get $shift) (i32.const 7)))
      (br_if $next (i32.and (local.get $byte) (i32.const 128))))
    (local.get $number))

  ;; Reads a wire and returns the address of its value.
  (func $wire (result i32)
    (local $ago i32)
    (local.set $ago (call $number))
    (select (i32.sub (global.get $value) (i32.shl (local.get $ago) (i32.const 4)))
            (i32.const {values})
            (local.get $ago)))

  (func $sum (result i64 i64)
    (local $left i32) (local $at i32) (local $code i32) (local $shift i64)
    (local $a i64) (local $b i64) (local $low i64) (local $high i64)
    (local.set $left (call $number))
    (block $done
      (loop $next
        (br_if $done (i32.eqz (local.get $left)))
        (local.set $left (i32.sub (local.get $left) (i32.const 1)))
        (local.set $at (call $wire))
        (local.set $code (call $byte))
        (local.set $a (i64.load (local.get $at)))
        (local.set $b (i64.load offset=8 (local.get $at)))
        (local.set $shift (i64.extend_i32_u (i32.and (local.get $code) (i32.const 127))))
        (if (i64.ge_u (local.get $shift) (i64.const 64))
          (then
            (local.set $b (i64.shl (local.get $a) (local.get $shift)))
            (local.set $a (i64.const 0)))
          (else
            (if (i64.ne (local.get $shift) (i64.const 0))
              (then
                (local.set $b
                  (i64.or (i64.shl (local.get $b) (local.get $shift))
                          (i64.shr_u (local.get $a) (i64.sub (i64.const 64) (local.get $shift)))))
                (local.set $a (i64.shl (local.get $a) (local.get $shift)))))))
        (if (i32.and (local.get $code) (i32.const 128))
          (then
            (local.set $high
              (i64.sub (i64.sub (local.get $high) (local.get $b))
                       (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $a)))))
            (local.set $low (i64.sub (local.get $low) (local.get $a))))
          (else
            (local.set $low (i64.add (local.get $low) (local.get $a)))
            (local.set $high
              (i64.add (i64.add (local.get $high) (local.get $b))
                       (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $a)))))))
        (br $next)))
    (local.get $low) (local.get $high))

  (func $keep (param $low i64) (param $high i64)
    (i64.store (global.get $value) (local.get $low))
    (i64.store offset=8 (global.get $value) (local.get $high))
    (global.set $value (i32.add (global.get $value) (i32.const 16))))

  (func $keep_bits (param $low i64) (param $high i64) (param $count i32)
    (block $done
      (loop $next
        (br_if $done (i32.eqz (local.get $count)))
        (local.set $count (i32.sub (local.get $count) (i32.const 1)))
        (call $keep (i64.and (local.get $low) (i64.const 1)) (i64.const 0))
        (local.set $low (i64.or (i64.shr_u (local.get $low) (i64.const 1))
                                (i64.shl (local.get $high) (i64.const 63))))
        (local.set $high (i64.shr_u (local.get $high) (i64.const 1)))
        (br $next))))

  (func $product
    (local $a i64) (local $a_high i64) (local $b i64) (local $b_high i64)
    (local $a1 i64) (local $b1 i64) (local $a0 i64) (local $b0 i64)
    (local $middle i64) (local $low i64) (local $high i64)
    (call $sum) (local.set $a_high) (local.set $a)
    (call $sum) (local.set $b_high) (local.set $b)
    (local.set $a0 (i64.and (local.get $a) (i64.const 0xffffffff)))
    (local.set $a1 (i64.shr_u (local.get $a) (i64.const 32)))
    (local.set $b0 (i64.and (local.get $b) (i64.const 0xffffffff)))
    (local.set $b1 (i64.shr_u (local.get $b) (i64.const 32)))
    (local.set $middle
      (i64.add (i64.shr_u (i64.mul (local.get $a0) (local.get $b0)) (i64.const 32))
               (i64.mul (local.get $a1) (local.get $b0))))
    (local.set $high
      (i64.add (i64.mul (local.get $a1) (local.get $b1))
               (i64.shr_u (local.get $middle) (i64.const 32))))
    (local.set $middle (i64.add (i64.and (local.get $middle) (i64.const 0xffffffff))
                                (i64.mul (local.get $a0) (local.get $b1))))
    (local.set $high
      (i64.add (i64.add (local.get $high) (i64.shr_u (local.get $middle) (i64.const 32)))
               (i64.add (i64.mul (local.get $a) (local.get $b_high))
                        (i64.mul (local.get $a_high) (local.get $b)))))
    (local.set $low (i64.mul (local.get $a) (local.get $b)))
    (call $sum) (local.set $b_high) (local.set $b)
    (local.set $low (i64.add (local.get $low) (local.get $b)))
    (call $keep
      (local.get $low)
      (i64.add (i64.add (local.get $high) (local.get $b_high))
               (i64.extend_i32_u (i64.lt_u (local.get $low) (local.get $b))))))

  (func $gate
    (local $table i32) (local $values i32)
    (local.set $table (call $byte))
    (local.set $values (i32.load (call $wire)))
    (local.set $values
      (i32.or (local.get $values) (i32.shl (i32.load (call $wire)) (i32.const 1))))
    (local.set $values
      (i32.or (local.get $values) (i32.shl (i32.load (call $wire)) (i32.const 2))))
    (call $keep
      (i64.extend_i32_u
        (i32.and (i32.shr_u (local.get $table) (local.get $values)) (i32.const 1)))
      (i64.const 0)))

  (func $split
    (local $count i32) (local $low i64) (local $high i64)
    (local.set $count (call $byte))
    (call $sum) (local.set $high) (local.set $low)
    (call $keep_bits (local.get $low) (local.get $high) (local.get $count)))

  (func $zero
    (local $low i64) (local $high i64)
    (call $sum) (local.set $high) (local.set $low)
    (call $keep
      (i64.extend_i32_u (i64.eqz (i64.or (local.get $low) (local.get $high))))
      (i64.const 0))
    (call $keep (local.get $low)
                (i64.xor (local.get $high) (i64.const 0x4000000000000000))))

  (func $divide
    (local $quotient_bits i32) (local $remainder_bits i32) (local $rest_bits i32)
    (local $a i64) (local $b i64) (local $remainder i64)
    (local.set $quotient_bits (call $byte))
    (local.set $remainder_bits (call $byte))
    (local.set $rest_bits (call $byte))
    (call $sum) (drop) (local.set $a)
    (call $sum) (drop) (local.set $b)
    (local.set $remainder (i64.rem_u (local.get $a) (local.get $b)))
    (call $keep_bits (i64.div_u (local.get $a) (local.get $b)) (i64.const 0)
                     (local.get $quotient_bits))
    (call $keep_bits (local.get $remainder) (i64.const 0) (local.get $remainder_bits))
    (call $keep_bits
      (i64.sub (i64.sub (local.get $b) (i64.const 1)) (local.get $remainder))
      (i64.const 0) (local.get $rest_bits)))

  (func $assign
    (local $at i32) (local $low i64) (local $high i64)
    (local.set $at
      (i32.add (i32.const {values}) (i32.shl (call $number) (i32.const 4))))
    (call $sum) (local.set $high) (local.set $low)
    (i64.store (local.get $at) (local.get $low))
    (i64.store offset=8 (local.get $at) (local.get $high)))

  (func $check
    (local $reason i32) (local $a i64) (local $b i64)
    (local.set $reason (i32.add (i32.const {reasons}) (call $number)))
    (call $sum) (i64.or) (local.set $a)
    (call $sum) (i64.or) (local.set $b)
    (if (i32.and (i64.ne (local.get $a) (i64.const 0)) (i64.ne (local.get $b) (i64.const 0)))
      (then (call $fail (local.get $reason) (i32.const 4)))))

  (func $run
    (loop $next
      (block $check
        (block $assign
          (block $divide
            (block $zero
              (block $split
                (block $gate
                  (block $product
                    (block $end
                      (br_table $end $product $gate $split $zero $divide $assign $check
                        (call $byte)))
                    (return))
                  (call $product)
                  (br $next))
                (call $gate)
                (br $next))
              (call $split)
              (br $next))
            (call $zero)
            (br $next))
          (call $divide)
          (br $next))
        (call $assign)
        (br $next))
      (call $check)
      (br $next)))

  ;; Arithmetic on 32-byte numbers.

  (func $copy (param $to i32) (param $from i32)
    (memory.copy (local.get $to) (local.get $from) (i32.const 32)))

  ;; Adds in place. The final carry is discarded, so the sum is modulo 2^256.
  (func $add (param $to i32) (param $by i32)
    (local $end i32) (local $sum i64) (local $carry i64) (local $limb i64)
    (local.set $end (i32.add (local.get $to) (i32.const 32)))
    (loop $next
      (local.set $limb (i64.load (local.get $by)))
      (local.set $sum (i64.add (i64.load (local.get $to)) (local.get $carry)))
      (local.set $carry (i64.extend_i32_u (i64.lt_u (local.get $sum) (local.get $carry))))
      (local.set $sum (i64.add (local.get $sum) (local.get $limb)))
      (local.set $carry
        (i64.or (local.get $carry)
                (i64.extend_i32_u (i64.lt_u (local.get $sum) (local.get $limb)))))
      (i64.store (local.get $to) (local.get $sum))
      (local.set $by (i32.add (local.get $by) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Subtracts in place, modulo 2^256. Returns the borrow: 1 if the difference is negative.
  (func $subtract (param $from i32) (param $by i32) (result i64)
    (local $end i32) (local $limb i64) (local $difference i64) (local $borrow i64)
    (local $before i64)
    (local.set $end (i32.add (local.get $from) (i32.const 32)))
    (loop $next
      (local.set $before (i64.load (local.get $from)))
      (local.set $limb (i64.load (local.get $by)))
      (local.set $difference (i64.sub (local.get $before) (local.get $limb)))
      (i64.store (local.get $from) (i64.sub (local.get $difference) (local.get $borrow)))
      (local.set $borrow
        (i64.or (i64.extend_i32_u (i64.lt_u (local.get $before) (local.get $limb)))
                (i64.extend_i32_u (i64.lt_u (local.get $difference) (local.get $borrow)))))
      (local.set $by (i32.add (local.get $by) (i32.const 8)))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end))))
    (local.get $borrow))

  (func $halve (param $at i32)
    (i64.store (local.get $at)
      (i64.or (i64.shr_u (i64.load (local.get $at)) (i64.const 1))
              (i64.shl (i64.load offset=8 (local.get $at)) (i64.const 63))))
    (i64.store offset=8 (local.get $at)
      (i64.or (i64.shr_u (i64.load offset=8 (local.get $at)) (i64.const 1))
              (i64.shl (i64.load offset=16 (local.get $at)) (i64.const 63))))
    (i64.store offset=16 (local.get $at)
      (i64.or (i64.shr_u (i64.load offset=16 (local.get $at)) (i64.const 1))
              (i64.shl (i64.load offset=24 (local.get $at)) (i64.const 63))))
    (i64.store offset=24 (local.get $at)
      (i64.shr_u (i64.load offset=24 (local.get $at)) (i64.const 1))))

  (func $is_one (param $at i32) (result i32)
    (i64.eqz (i64.or (i64.xor (i64.load (local.get $at)) (i64.const 1))
                     (call $upper (local.get $at)))))

  ;; Halves the number at $at until it is odd. Each time, also halves the one at $with modulo r.
  (func $make_odd (param $at i32) (param $with i32)
    (block $done
      (loop $next
        (br_if $done (i32.and (i32.load (local.get $at)) (i32.const 1)))
        (call $halve (local.get $at))
        (if (i32.and (i32.load (local.get $with)) (i32.const 1))
          (then (call $add (local.get $with) (i32.const 32))))
        (call $halve (local.get $with))
        (br $next))))

  (func $subtract_modulo (param $from i32) (param $by i32)
    (if (i64.ne (call $subtract (local.get $from) (local.get $by)) (i64.const 0))
      (then (call $add (local.get $from) (i32.const 32)))))

  ;; Inverts the number n in the shared buffer in place, by the binary method (Menezes et al.,
  ;; 14.61). With [a] for the number at address a, [64] = n·[128] and [96] = n·[160] modulo r.
  (func $invert
    (call $copy (i32.const 64) (i32.const 0))
    (call $copy (i32.const 96) (i32.const 32))
    (memory.fill (i32.const 128) (i32.const 0) (i32.const 64))
    (i64.store (i32.const 128) (i64.const 1))
    (loop $next
      (call $make_odd (i32.const 64) (i32.const 128))
      (call $make_odd (i32.const 96) (i32.const 160))
      (if (call $is_one (i32.const 64))
        (then (return (call $copy (i32.const 0) (i32.const 128)))))
      (if (call $is_one (i32.const 96))
        (then (return (call $copy (i32.const 0) (i32.const 160)))))
      (if (i64.eqz (call $subtract (i32.const 64) (i32.const 96)))
        (then (call $subtract_modulo (i32.const 128) (i32.const 160)))
        (else
          (call $add (i32.const 64) (i32.const 96))
          (drop (call $subtract (i32.const 96) (i32.const 64)))
          (call $subtract_modulo (i32.const 160) (i32.const 128))))
      (br $next)))

  ;; Computes a·b/2^256 modulo r. The accumulator is at address 192, with 8 bytes per 32-bit limb.
  (func $multiply (param $to i32) (param $a i32) (param $b i32)
    (local $i i32) (local $j i32) (local $at i32) (local $factor i64) (local $sum i64)
    (memory.fill (i32.const 192) (i32.const 0) (i32.const 80))
    (loop $limbs
      (local.set $factor (i64.load32_u (i32.add (local.get $a) (local.get $i))))
      (local.set $sum (i64.const 0))
      (local.set $j (i32.const 0))
      (loop $next
        (local.set $at (i32.add (i32.const 192) (i32.shl (local.get $j) (i32.const 1))))
        (local.set $sum
          (i64.add (i64.add (i64.load (local.get $at)) (local.get $sum))
                   (i64.mul (local.get $factor)
                            (i64.load32_u (i32.add (local.get $b) (local.get $j))))))
        (i64.store (local.get $at) (i64.and (local.get $sum) (i64.const 0xffffffff)))
        (local.set $sum (i64.shr_u (local.get $sum) (i64.const 32)))
        (local.set $j (i32.add (local.get $j) (i32.const 4)))
        (br_if $next (i32.lt_u (local.get $j) (i32.const 32))))
      (i64.store (i32.const 256) (i64.add (i64.load (i32.const 256)) (local.get $sum)))
      ;; Add the multiple of r that makes the lowest limb zero, then drop that limb.
      (local.set $factor
        (i64.and (i64.mul (i64.load (i32.const 192)) (i64.const 0xefffffff))
                 (i64.const 0xffffffff)))
      (local.set $sum
        (i64.shr_u (i64.add (i64.load (i32.const 192))
                            (i64.mul (local.get $factor) (i64.load32_u (i32.const 32))))
                   (i64.const 32)))
      (local.set $j (i32.const 4))
      (loop $next
        (local.set $at (i32.add (i32.const 192) (i32.shl (local.get $j) (i32.const 1))))
        (local.set $sum
          (i64.add (i64.add (i64.load (local.get $at)) (local.get $sum))
                   (i64.mul (local.get $factor)
                            (i64.load32_u offset=32 (local.get $j)))))
        (i64.store (i32.sub (local.get $at) (i32.const 8))
          (i64.and (local.get $sum) (i64.const 0xffffffff)))
        (local.set $sum (i64.shr_u (local.get $sum) (i64.const 32)))
        (local.set $j (i32.add (local.get $j) (i32.const 4)))
        (br_if $next (i32.lt_u (local.get $j) (i32.const 32))))
      (local.set $sum (i64.add (i64.load (i32.const 256)) (local.get $sum)))
      (i64.store (i32.const 248) (i64.and (local.get $sum) (i64.const 0xffffffff)))
      (i64.store (i32.const 256) (i64.shr_u (local.get $sum) (i64.const 32)))
      (local.set $i (i32.add (local.get $i) (i32.const 4)))
      (br_if $limbs (i32.lt_u (local.get $i) (i32.const 32))))
    (local.set $j (i32.const 0))
    (loop $next
      (i64.store32 (i32.add (local.get $to) (local.get $j))
        (i64.load offset=192 (i32.shl (local.get $j) (i32.const 1))))
      (local.set $j (i32.add (local.get $j) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $j) (i32.const 32))))
    (call $reduce (local.get $to)))

  (func $reduce (param $at i32)
    (call $subtract_modulo (local.get $at) (i32.const 32)))

  ;; Poseidon. The state is at address 512 and the next state at 1056, both in Montgomery form.

  (func $keep_field (param $at i32)
    (call $multiply (global.get $field) (local.get $at) (i32.const 1600))
    (global.set $field (i32.add (global.get $field) (i32.const 32))))

  (func $fifth_power (param $at i32)
    (call $multiply (i32.const 64) (local.get $at) (local.get $at))
    (call $keep_field (i32.const 64))
    (call $multiply (i32.const 64) (i32.const 64) (i32.const 64))
    (call $keep_field (i32.const 64))
    (call $multiply (local.get $at) (i32.const 64) (local.get $at))
    (call $keep_field (local.get $at)))

  ;; Runs the hash steps. Each step holds the state width, the number of rounds, the addresses of
  ;; the round constants and of the matrix, and then the address of each input, plus 1 if the input
  ;; is a 32-byte number. A width of zero ends the list.
  (func $hash
    (local $step i32) (local $width i32) (local $rounds i32) (local $round i32)
    (local $constant i32) (local $factor i32) (local $i i32) (local $j i32) (local $from i32)
    (local.set $step (i32.const {hashes}))
    (loop $steps
      (local.set $width (i32.shl (i32.load (local.get $step)) (i32.const 5)))
      (if (i32.eqz (local.get $width)) (then (return)))
      (local.set $rounds (i32.load offset=4 (local.get $step)))
      (local.set $constant (i32.load offset=8 (local.get $step)))
      (memory.fill (i32.const 512) (i32.const 0) (local.get $width))
      (local.set $i (i32.const 32))
      (loop $inputs
        (local.set $from
          (i32.load offset=12 (i32.add (local.get $step) (i32.shr_u (local.get $i) (i32.const 3)))))
        (if (i32.and (local.get $from) (i32.const 1))
          (then (call $copy (i32.const 64) (i32.sub (local.get $from) (i32.const 1))))
          (else
            (memory.fill (i32.const 64) (i32.const 0) (i32.const 32))
            (memory.copy (i32.const 64) (local.get $from) (i32.const 16))))
        (call $multiply (i32.add (i32.const 512) (local.get $i)) (i32.const 64) (i32.const 1632))
        (local.set $i (i32.add (local.get $i) (i32.const 32)))
        (br_if $inputs (i32.lt_u (local.get $i) (local.get $width))))
      (local.set $round (i32.const 0))
      (loop $rounds
        (local.set $i (i32.const 0))
        (loop $next
          (call $add (i32.add (i32.const 512) (local.get $i)) (local.get $constant))
          (call $reduce (i32.add (i32.const 512) (local.get $i)))
          (local.set $constant (i32.add (local.get $constant) (i32.const 32)))
          (local.set $i (i32.add (local.get $i) (i32.const 32)))
          (br_if $next (i32.lt_u (local.get $i) (local.get $width))))
        (call $fifth_power (i32.const 512))
        (if (i32.or (i32.lt_u (local.get $round) (i32.const 4))
                    (i32.ge_u (local.get $round) (i32.sub (local.get $rounds) (i32.const 4))))
          (then
            (local.set $i (i32.const 32))
            (loop $next
              (call $fifth_power (i32.add (i32.const 512) (local.get $i)))
              (local.set $i (i32.add (local.get $i) (i32.const 32)))
              (br_if $next (i32.lt_u (local.get $i) (local.get $width))))))
        (memory.fill (i32.const 1056) (i32.const 0) (local.get $width))
        (local.set $factor (i32.load offset=12 (local.get $step)))
        (local.set $i (i32.const 1056))
        (loop $next
          (local.set $j (i32.const 0))
          (loop $terms
            (call $multiply (i32.const 64) (i32.add (i32.const 512) (local.get $j))
                            (local.get $factor))
            (call $add (local.get $i) (i32.const 64))
            (call $reduce (local.get $i))
            (local.set $factor (i32.add (local.get $factor) (i32.const 32)))
            (local.set $j (i32.add (local.get $j) (i32.const 32)))
            (br_if $terms (i32.lt_u (local.get $j) (local.get $width))))
          (local.set $i (i32.add (local.get $i) (i32.const 32)))
          (br_if $next
            (i32.lt_u (local.get $i) (i32.add (i32.const 1056) (local.get $width)))))
        (memory.copy (i32.const 512) (i32.const 1056) (local.get $width))
        (local.set $round (i32.add (local.get $round) (i32.const 1)))
        (br_if $rounds (i32.lt_u (local.get $round) (local.get $rounds))))
      ;; The last hash is the commitment, which is stored at a fixed address.
      (local.set $step
        (i32.add (local.get $step)
                 (i32.add (i32.const 12) (i32.shr_u (local.get $width) (i32.const 3)))))
      (if (i32.load (local.get $step))
        (then (call $keep_field (i32.const 512)))
        (else (call $multiply (i32.const {fields}) (i32.const 512) (i32.const 1600))))
      (br $steps)))
)
)wat";

}  // namespace vcp::wasm2r1cs
