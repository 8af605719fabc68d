// SPDX-License-Identifier: Apache-2.0
#include "vcp/wasm/cache.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <list>
#include <semaphore>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>

#include "artifact_store.hpp"
#include "code_file.hpp"
#include "configuration.hpp"
#include "vcp/base/logging.hpp"
#include "vcp/base/system/mutex.hpp"
#include "vcp/base/system/threads.hpp"
#include "vcp/base/try.hpp"

namespace vcp::wasm {
namespace {

using CompiledPtr = std::shared_ptr<const CompiledModule>;

/// Maximum number of modules remembered as exceeding this machine's limits.
constexpr std::size_t kMaxRefused = 1'000;

/// How often a caller that is waiting for a compilation checks for a stop request.
constexpr std::chrono::milliseconds kStopPollInterval{50};

/// How long to wait for another process that is alive, but does not finish a compilation: a base
/// and an amount for each MiB of the module. This is several times what compiling usually takes.
constexpr std::chrono::seconds kBasePatience{30};
constexpr std::chrono::seconds kPatiencePerMiB{10};

/// A module counts for at most this much of the budget in memory. Otherwise a large one would be
/// evicted by any other, and loading it again takes seconds.
constexpr std::size_t kMaxCountedBytes = std::size_t{192} << 20;

/// About how many times larger than a typical module its file in the cache is.
constexpr std::uint64_t kUsualFileGrowth = 3;

/// The module that a caller asks for.
struct WantedModule {
  Digest digest;
  Variant variant;
  bool may_evict = true;
  /// Stands for both in memory and on disk.
  Digest key =
      variant == Variant::ordinary ? digest : sha256(std::string(digest.view()) + "/pausable");
};

/// An LRU cache of modules, bounded by the total size of their machine code. Not thread-safe.
class RecentModules {
 public:
  explicit RecentModules(std::size_t budget_bytes) : budget_bytes_(budget_bytes) {}

  CompiledPtr find(const Digest& digest) {
    const auto found = index_.find(digest);
    if (found == index_.end()) return nullptr;
    order_.splice(order_.begin(), order_, found->second);
    return found->second->second;
  }

  void insert(const Digest& digest, const CompiledPtr& module) {
    if (find(digest) != nullptr) return;
    order_.emplace_front(digest, module);
    index_[digest] = order_.begin();
    bytes_ += counted_bytes(*module);
    while (bytes_ > budget_bytes_ && order_.size() > 1) drop_oldest();
  }

 private:
  static std::size_t counted_bytes(const CompiledModule& module) {
    return std::min(module.image_bytes(), kMaxCountedBytes);
  }

  void drop_oldest() {
    const auto& [digest, module] = order_.back();
    bytes_ -= counted_bytes(*module);
    index_.erase(digest);
    order_.pop_back();
  }

  std::size_t budget_bytes_;
  std::size_t bytes_ = 0;
  std::list<std::pair<Digest, CompiledPtr>> order_;
  std::unordered_map<Digest, std::list<std::pair<Digest, CompiledPtr>>::iterator> index_;
};

}  // namespace

struct ModuleCache::State {
  State(Engine& used_engine, Compiler used_compiler, CacheOptions chosen, ArtifactStore store)
      : engine(used_engine),
        compiler(std::move(used_compiler)),
        options(std::move(chosen)),
        disk(std::move(store)),
        compilations(std::max(1, options.compilations)),
        recent(options.memory_bytes) {}

  using Loaded = Result<CompiledPtr>;

  CompiledPtr find_in_memory(const Digest& digest) {
    const MutexLock lock(mutex);
    return recent.find(digest);
  }

  void remember(const Digest& digest, const CompiledPtr& module) {
    const MutexLock lock(mutex);
    recent.insert(digest, module);
  }

  /// Returns the module's file name, which differs between engines. It also names the MAC, so that
  /// releases with different ones do not take each other's files for damaged.
  [[nodiscard]] Digest file_name(const Digest& digest) const {
    return sha256(std::string(digest.view()) + engine.name() + "/blake2b");
  }

  /// Returns a compiler that keeps its results on disk. It does not refer to the cache, which a
  /// module may outlive.
  [[nodiscard]] SecondCopyCompiler second_copy_compiler() const {
    return [own = compiler, store = disk, suffix = engine.name() + "/second copy"](
               std::string_view binary, const std::stop_token& stop) -> Result<std::string> {
      const Digest name = sha256(std::string(binary) + suffix);
      if (const auto entry = store.load(name)) return std::string(entry->artifact);
      auto code = own.compile_second_copy(binary, stop);
      if (code) store.save(name, {}, *code);
      return code;
    };
  }

  Loaded load(Variant variant, ModuleInfo info, std::string_view binary,
              std::string_view artifact) const {
    if (variant == Variant::ordinary) return engine.load(std::move(info), artifact);
    return engine.load_pausable(std::move(info), artifact, binary, second_copy_compiler());
  }

  CompiledPtr load_from_disk(const WantedModule& wanted) {
    const auto entry = disk.load(file_name(wanted.key));
    if (!entry) return nullptr;
    auto info = inspect(entry->binary, options.shape, options.host);
    if (!info) return nullptr;
    return load(wanted.variant, std::move(*info), entry->binary, entry->artifact).value_or(nullptr);
  }

  [[nodiscard]] std::vector<std::filesystem::path> installed_files(
      const WantedModule& wanted) const {
    if (wanted.variant != Variant::ordinary) return {};
    std::vector<std::filesystem::path> files;
    for (const auto& folder : options.installed_code) {
      auto file = code_file_path(folder, wanted.digest);
      // A folder that cannot be searched is included, so that the log gives the reason.
      std::error_code error;
      if (std::filesystem::exists(file, error) || error) files.push_back(std::move(file));
    }
    return files;
  }

  /// The module was validated and rewritten when its code was made, so neither is repeated.
  Loaded load_installed(const std::filesystem::path& file, const Digest& digest,
                        std::string_view binary) const {
    VCP_TRY_ASSIGN(const std::string bytes, read_code_file(file));
    const std::string name = engine_name(memory_layout(), InstructionSet::portable);
    VCP_TRY_ASSIGN(Artifact artifact, decode_code_file(bytes, digest, name));
    VCP_TRY_ASSIGN(const DecodedModule module, decode(binary, options.shape));
    auto info = check_interface(module, options.host);
    if (!info) return std::unexpected(std::move(info.error().error));
    artifact.initial_memory = initial_memory(module).value_or(std::vector<MemoryPiece>());
    return engine.load(std::move(*info), artifact);
  }

  Loaded compile(const WantedModule& wanted, std::string_view binary, const std::stop_token& stop) {
    VCP_TRY_ASSIGN(auto info, inspect(binary, options.shape, options.host));
    VCP_TRY_ASSIGN(auto artifact, compile_throttled(binary, wanted.variant, stop));
    auto module = load(wanted.variant, std::move(info), binary, artifact);
    if (module && (wanted.may_evict || disk.has_room(binary.size() + artifact.size()))) {
      disk.save(file_name(wanted.key), binary, artifact);
    }
    return module;
  }

  Result<std::string> compile_throttled(std::string_view binary, Variant variant,
                                        const std::stop_token& stop) {
    while (!compilations.try_acquire_for(kStopPollInterval)) {
      if (stop.stop_requested()) return stopped();
    }
    const std::shared_ptr<void> turn(nullptr, [this](void*) { compilations.release(); });
    return compiler.compile(binary, stop, variant);
  }

  /// Compiles the module, unless another process that shares the directory does.
  Loaded compile_once(const WantedModule& wanted, std::string_view binary,
                      const std::stop_token& stop) {
    const auto patience = kBasePatience + kPatiencePerMiB * static_cast<int>(binary.size() >> 20);
    FileClaim claim = disk.claim(file_name(wanted.key), patience, stop);
    if (stop.stop_requested()) return stopped();
    if (auto module = load_from_disk(wanted)) return module;
    const std::jthread renewer([&claim](const std::stop_token& done) {
      for (; !done.stop_requested(); sleep_for(FileClaim::kRenewal, done)) claim.renew();
    });
    return compile(wanted, binary, stop);
  }

  Loaded load_uncached(const WantedModule& wanted, std::string_view binary,
                       const std::stop_token& stop) {
    if (sha256(binary) != wanted.digest) {
      return fail(Code::invalid,
                  "the module's bytes do not match the digest " + wanted.digest.to_string());
    }
    for (const auto& file : installed_files(wanted)) {
      Loaded loaded = load_installed(file, wanted.digest, binary);
      if (loaded) {
        spdlog::info("loaded the installed machine code in {}", file.string());
        return loaded;
      }
      spdlog::warn("not using the machine code in {}: {}", file.string(), loaded.error().message);
    }
    return options.is_shared ? compile_once(wanted, binary, stop) : compile(wanted, binary, stop);
  }

  Loaded load_or_compile(const WantedModule& wanted, std::string_view binary,
                         const std::stop_token& stop) {
    Loaded loaded = load_from_disk(wanted);
    if (*loaded == nullptr) loaded = load_uncached(wanted, binary, stop);
    if (loaded && wanted.may_evict) remember(wanted.key, *loaded);
    if (!loaded && loaded.error().code == Code::too_large) refuse(wanted.key, loaded.error());
    return loaded;
  }

  Loaded get(const WantedModule& wanted, std::string_view binary, const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::promise<Loaded> promise;
      MutexLock lock(mutex);
      if (auto module = recent.find(wanted.key)) return module;
      if (const auto known = refused.find(wanted.key); known != refused.end()) {
        return std::unexpected(known->second);
      }
      const Work own{.result = promise.get_future().share(), .stop = stop};
      const auto [entry, first] = in_flight.try_emplace(wanted.key, own);
      const Work work = entry->second;
      lock.unlock();
      if (first) {
        const std::shared_ptr<void> end(nullptr, [&](void*) { forget_work(wanted.key); });
        Loaded loaded = load_or_compile(wanted, binary, stop);
        promise.set_value(loaded);
        return loaded;
      }
      while (work.result.wait_for(kStopPollInterval) != std::future_status::ready) {
        if (stop.stop_requested()) return stopped();
      }
      const Loaded& loaded = work.result.get();
      if (loaded && wanted.may_evict) remember(wanted.key, *loaded);
      // If the compiling caller was stopped, loop and take over the compilation.
      if (loaded || !work.stop.stop_requested()) return loaded;
    }
    return stopped();
  }

  void refuse(const Digest& digest, const Error& why) {
    const MutexLock lock(mutex);
    if (refused.size() >= kMaxRefused) refused.clear();
    refused.emplace(digest, why);
  }

  void forget_work(const Digest& digest) {
    const MutexLock lock(mutex);
    in_flight.erase(digest);
  }

  static std::unexpected<Error> stopped() { return fail(Code::unavailable, "stopped"); }

  /// A compilation in progress, which other callers can wait for.
  struct Work {
    std::shared_future<Loaded> result;
    std::stop_token stop;  ///< the stop token of the caller that is compiling
  };

  Engine& engine;
  Compiler compiler;
  CacheOptions options;
  ArtifactStore disk;
  std::counting_semaphore<> compilations;

  Mutex mutex;
  RecentModules recent VCP_GUARDED_BY(mutex);
  std::unordered_map<Digest, Work> in_flight VCP_GUARDED_BY(mutex);
  std::unordered_map<Digest, Error> refused
      VCP_GUARDED_BY(mutex);  ///< modules that exceeded this machine's limits
};

ModuleCache::ModuleCache(std::unique_ptr<State> state) : state_(std::move(state)) {}
ModuleCache::ModuleCache(ModuleCache&&) noexcept = default;
ModuleCache& ModuleCache::operator=(ModuleCache&&) noexcept = default;
ModuleCache::~ModuleCache() = default;

Result<ModuleCache> ModuleCache::open(Engine& engine, Compiler compiler, CacheOptions options) {
  VCP_TRY_ASSIGN(auto store, ArtifactStore::open(options.directory, options.disk_bytes));
  return ModuleCache(
      std::make_unique<State>(engine, std::move(compiler), std::move(options), std::move(store)));
}

CompiledPtr ModuleCache::find(const Digest& digest, Variant variant) {
  const WantedModule wanted{digest, variant};
  if (auto module = state_->find_in_memory(wanted.key)) return module;
  auto module = state_->load_from_disk(wanted);
  if (module != nullptr) state_->remember(wanted.key, module);
  return module;
}

CompiledPtr ModuleCache::find_in_memory(const Digest& digest, Variant variant) {
  return state_->find_in_memory(WantedModule{digest, variant}.key);
}

Result<CompiledPtr> ModuleCache::get(const Digest& digest, std::string_view binary,
                                     const std::stop_token& stop, Variant variant) {
  return state_->get({digest, variant}, binary, stop);
}

bool ModuleCache::is_prepared(const Digest& digest) const {
  return state_->disk.contains(state_->file_name(digest));
}

bool ModuleCache::is_installed(const Digest& digest, Variant variant) const {
  return !state_->installed_files({digest, variant}).empty();
}

bool ModuleCache::can_prepare(std::uint64_t module_bytes) const {
  return module_bytes <= state_->options.shape.module_bytes &&
         state_->disk.has_room(kUsualFileGrowth * module_bytes);
}

Result<> ModuleCache::prepare(const Digest& digest, std::string_view binary,
                              const std::stop_token& stop) {
  const WantedModule wanted{.digest = digest, .variant = Variant::ordinary, .may_evict = false};
  VCP_TRY(state_->get(wanted, binary, stop));
  return {};
}

}  // namespace vcp::wasm
