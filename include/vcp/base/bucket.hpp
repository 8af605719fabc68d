// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "vcp/base/byte_source.hpp"
#include "vcp/base/result.hpp"
#include "vcp/base/time.hpp"

namespace vcp {

/// The objects below one prefix of an object store. Keys are relative to that prefix. Thread-safe.
/// Calls block on the network, for a limited time, and have already been retried when they fail:
///
///   `not_found`    the object is missing from a bucket that exists
///   `corrupt`      the object exists, but is archived and cannot be read
///   `forbidden`    the store refuses: wrong keys, rights, region or clock, or no such bucket
///   `no_space`     the bucket is full
///   `unavailable`  the store is away, slow or overloaded
///
/// A `put` or `remove` that failed as `unavailable` may still take effect, even much later. Errors
/// name the bucket, and never contain a secret or a signed URL.
class Bucket {
 public:
  struct Object {
    std::string key;
    std::uint64_t size = 0;
    Time modified = {};  ///< by the store's clock
  };

  /// Callbacks end their call by returning an error, which the call then returns unchanged.
  using Sink = std::function<Result<>(std::string_view part)>;
  using Visit = std::function<Result<>(const Object&)>;

  virtual ~Bucket() = default;

  /// Returns the bucket and prefix for messages, such as `s3://bucket/prefix`.
  [[nodiscard]] virtual std::string name() const = 0;

  /// Stores an object durably, replacing any with that key. Readers never see a part of it.
  [[nodiscard]] virtual Result<> put(std::string_view key, const ByteSource& bytes) = 0;

  /// Passes each byte of an object to `sink` once and in order, even if connections break.
  [[nodiscard]] virtual Result<> get(std::string_view key, const Sink& sink) = 0;

  /// Removes an object. Does nothing if it does not exist.
  [[nodiscard]] virtual Result<> remove(std::string_view key) = 0;

  /// Calls `visit`, in the order of the keys, for each object whose key starts with `start`.
  [[nodiscard]] virtual Result<> list(std::string_view start, const Visit& visit) = 0;

  /// Discards the parts that interrupted calls of `put` have left behind, which `list` does not
  /// show. A `put` that began before `begun_before` and is still running may fail.
  [[nodiscard]] virtual Result<> discard_unfinished(Time begun_before) = 0;

  /// Returns a URL from which anyone can download the object for at most `lifetime`. It is a
  /// credential. Does not use the network, but may read a small file.
  [[nodiscard]] virtual Result<std::string> signed_url(std::string_view key,
                                                       std::chrono::seconds lifetime) = 0;

  /// Returns the scheme, host and port of all signed URLs.
  [[nodiscard]] virtual std::string origin() const = 0;

  /// Makes all current and future calls fail promptly as `unavailable`.
  virtual void close() = 0;
};

}  // namespace vcp
