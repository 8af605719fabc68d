// SPDX-License-Identifier: Apache-2.0
// A command that was given a directory tries to get further, or too much.
#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <thread>

#include "host/descriptor.hpp"
#include "lib/wasm/data_directory.hpp"
#include "lib/wasm/sandbox.hpp"

namespace vcp::wasm {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kAmpleGas = 1'000'000'000'000;

/// What a command gets that opens each of these and asks for its state.
Numbers try_all(const std::vector<std::string>& paths, const Invocation& invocation) {
  std::string body;
  for (const std::string& path : paths) body += put(open(path)) + put(get_state(path));
  return numbers(body, invocation);
}

TEST_F(DataDirectory, IsNotLeftByAPath) {
  write("../secret", "x");
  write("sub/file", "x");
  EXPECT_EQ(try_all({"..", "../secret", "sub/../../secret", "sub/../..", "/", "/etc/passwd",
                     (outside / "secret").string(), "./../data/sub/file"},
                    invocation()),
            Numbers(16, 76));
  EXPECT_EQ(try_all({"sub/../sub/file", "./sub//file", "sub/.."}, invocation()), Numbers(6, 0));
  EXPECT_EQ(see(must(open("sub")) + put(open("../sub/file", {.fd = 4}))), (Numbers{76}));
}

TEST_F(DataDirectory, IsNotLeftByALink) {
  write("../secret", "x");
  write("inside", "x");
  fs::create_symlink("../secret", data / "out");
  fs::create_symlink("..", data / "up");
  fs::create_symlink("/", data / "root");
  fs::create_symlink(data / "inside", data / "absolute");
  fs::create_symlink("out", data / "chain");
  fs::create_symlink("/proc/self/root/etc/passwd", data / "magic");
  EXPECT_EQ(try_all({"out", "up/secret", "up", "root/etc/passwd", "absolute", "chain", "magic"},
                    invocation()),
            Numbers(14, 76));
}

TEST_F(DataDirectory, HasLinksThatStayInside) {
  write("sub/file", "xyz");
  fs::create_symlink("sub/../sub/file", data / "link");
  fs::create_symlink("loop", data / "loop");
  EXPECT_EQ(see(must(open("link")) + must(read(10)) + put(load(20)) +
                put(open("link", {.follow = false})) + must(get_state("link", {.follow = false})) +
                put64(80) + put64(96) + put(open("loop"))),
            (Numbers{3, 32, 7, 0, 32}));
}

TEST_F(DataDirectory, TellsWhereLinksLeadThatStayInside) {
  write("file", "x");
  fs::create_symlink("file", data / "good");
  fs::create_symlink("/home/somebody", data / "home");
  fs::create_symlink("../data/file", data / "back");
  const auto read_link = [](std::string_view path, int room = 100) {
    return must(get_state(path, {.follow = false})) +
           put("(call $path_readlink (i32.const 3) (i32.const 2000) (i32.const 4) "
               "(i32.const 3000) (i32.const " +
               std::to_string(room) + ") (i32.const 32))");
  };
  EXPECT_EQ(see(read_link("home") + read_link("back") + read_link("file") + put64(3000) +
                read_link("good", 3) + put(load(32)) + put64(3000) + read_link("good") +
                put(load(32)) + put64(3000) + read_link("good", 65'536)),
            (Numbers{76, 76, 28, 0, 0, 3, 0x6c6966, 0, 4, 0x656c6966, 21}));
}

TEST_F(DataDirectory, IsNotLeftByTheMagicLinksOfProc) {
  const Invocation proc{.directories = {{"/proc", "/proc/self"}}};
  EXPECT_EQ(try_all({"root/etc/passwd", "cwd", "exe", "fd/0"}, proc), Numbers(8, 32));
  EXPECT_EQ(try_all({"status"}, proc), (Numbers{0, 0}));
}

TEST_F(DataDirectory, OpensNothingButFilesAndDirectories) {
  ASSERT_EQ(mkfifo((data / "pipe").c_str(), 0600), 0);
  const Descriptor listener(socket(AF_UNIX, SOCK_STREAM, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string name = (data / "socket").string();
  ASSERT_LT(name.size(), sizeof address.sun_path);
  name.copy(address.sun_path, name.size());
  ASSERT_EQ(bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  EXPECT_EQ(try_all({"pipe", "socket"}, invocation()), (Numbers{76, 0, 76, 0}));
  EXPECT_EQ(try_all({"null", "zero"}, {.directories = {{"/dev", "/dev"}}}),
            (Numbers{76, 0, 76, 0}));
}

/// To open a pipe or a device can be felt at its other end, even if it is closed at once.
TEST_F(DataDirectory, DoesNotTouchWhatItDoesNotOpen) {
  ASSERT_EQ(mkfifo((data / "pipe").c_str(), 0600), 0);
  const Descriptor watch(inotify_init1(IN_NONBLOCK));
  ASSERT_GE(inotify_add_watch(watch.get(), (data / "pipe").c_str(), IN_OPEN), 0);
  EXPECT_EQ(try_all({"pipe"}, invocation()), (Numbers{76, 0}));
  std::array<char, 1'024> events{};
  EXPECT_LT(::read(watch.get(), events.data(), events.size()), 0);
  const Descriptor pipe(::open((data / "pipe").c_str(), O_RDWR));
  EXPECT_GT(::read(watch.get(), events.data(), events.size()), 0);
}

TEST_F(DataDirectory, RefusesPathsThatAreNone) {
  write("file", "x");
  EXPECT_EQ(try_all({"", std::string("file\0", 5), std::string(4'096, 'a'), std::string(256, 'a')},
                    invocation()),
            (Numbers{44, 44, 28, 28, 37, 37, 37, 37}));
}

TEST_F(DataDirectory, ChecksWhatTheProgramPointsTo) {
  write("file", "x");
  const auto at = [](std::string_view function, std::string_view arguments) {
    return put(std::string("(call $").append(function).append(" (i32.const 3) ").append(arguments) +
               ")");
  };
  EXPECT_EQ(
      see(at("path_filestat_get", "(i32.const 0) (i32.const 65530) (i32.const 10) (i32.const 0)") +
          at("path_filestat_get", "(i32.const 0) (i32.const -1) (i32.const 2) (i32.const 0)") +
          at("path_filestat_get", "(i32.const 0) (i32.const 0) (i32.const -1) (i32.const 0)") +
          "(i32.store8 (i32.const 0) (i32.const 46))" +
          at("path_filestat_get", "(i32.const 0) (i32.const 0) (i32.const 1) (i32.const 65500)") +
          at("path_open",
             "(i32.const 0) (i32.const 0) (i32.const 1) (i32.const 0) (i64.const 0) (i64.const 0) "
             "(i32.const 0) (i32.const 65533)") +
          at("fd_readdir", "(i32.const 65530) (i32.const 7) (i64.const 0) (i32.const 0)") +
          at("fd_readdir", "(i32.const 0) (i32.const 7) (i64.const 0) (i32.const 65533)") +
          at("fd_prestat_get", "(i32.const 65530)") +
          at("fd_prestat_dir_name", "(i32.const 65533) (i32.const 5)") + must(open("file")) +
          put(on_file("fd_read", "(i32.const 65530) (i32.const 1) (i32.const 32)")) +
          "(i32.store (i32.const 16) (i32.const 65535)) (i32.store (i32.const 20) (i32.const 2))" +
          put(on_file("fd_read", "(i32.const 16) (i32.const 1) (i32.const 32)")) +
          put(on_file("fd_tell", "(i32.const 65533)"))),
      (Numbers{21, 21, 37, 21, 21, 21, 21, 21, 21, 21, 21, 21}));
}

constexpr std::string_view kOpenUntilRefused = R"(
  (local $error i32)
  (i32.store8 (i32.const 2000) (i32.const 46))
  (loop $again
    (local.set $error (call $path_open (i32.const 3) (i32.const 0) (i32.const 2000) (i32.const 1)
      (i32.const 0) (i64.const 0) (i64.const 0) (i32.const 0) (i32.const 0)))
    (br_if $again (i32.eqz (local.get $error))))
  (call $put32 (local.get $error))
  (call $put32 (i32.load (i32.const 0))))";

constexpr std::string_view kListUntilRefused = R"(
  (local $error i32)
  (i32.store8 (i32.const 2000) (i32.const 46))
  (loop $again
    (drop (call $path_open (i32.const 3) (i32.const 0) (i32.const 2000) (i32.const 1)
      (i32.const 0) (i64.const 0) (i64.const 0) (i32.const 0) (i32.const 0)))
    (local.set $error (call $fd_readdir (i32.load (i32.const 0)) (i32.const 3000) (i32.const 24)
      (i64.const 0) (i32.const 32)))
    (br_if $again (i32.eqz (local.get $error))))
  (call $put32 (local.get $error))
  (call $put32 (i32.load (i32.const 0)))
  (drop (call $fd_close (i32.const 4)))
  (call $put32 (call $fd_readdir (i32.load (i32.const 0)) (i32.const 3000) (i32.const 24)
    (i64.const 0) (i32.const 32))))";

TEST_F(DataDirectory, HasListingsThatTakeLimitedMemory) {
  const std::string padding(246, 'x');
  for (int i = 1'000; i < 5'500; ++i) write(std::to_string(i) + padding, "");
  // A listing has 4,500 entries of 274 bytes, so 64 MiB are full after 54 of them.
  EXPECT_EQ(see(std::string(kListUntilRefused)), (Numbers{48, 4 + 54, 0}));
}

std::ptrdiff_t open_descriptors() {
  return std::distance(fs::directory_iterator("/proc/self/fd"), {});
}

TEST_F(DataDirectory, IsClosedAtTheEndWhateverTheEndIs) {
  const std::string body(kOpenUntilRefused);
  (void)load(command(body));
  const auto before = open_descriptors();
  EXPECT_EQ(see(body), (Numbers{33, 63}));
  EXPECT_EQ(open_descriptors(), before);
  EXPECT_EQ(run(command(body + "unreachable"), invocation()).status, RunStatus::trap);
  EXPECT_EQ(open_descriptors(), before);
  Invocation little = invocation();
  little.limits.gas = 500;
  EXPECT_EQ(run(command(body), little).status, RunStatus::out_of_gas);
  EXPECT_EQ(open_descriptors(), before);
}

constexpr std::string_view kReadForEver = R"(
  (loop $again
    (drop (call $fd_pread (i32.load (i32.const 0)) (i32.const 16) (i32.const 1) (i64.const 0)
                          (i32.const 32)))
    (br $again)))";

TEST_F(DataDirectory, DoesNotKeepAProgramFromItsDeadline) {
  write("file", std::string(1'000, 'x'));
  Invocation brief = invocation();
  brief.limits = {.gas = kAmpleGas, .time = std::chrono::milliseconds(50)};
  const std::string body = must(open("file")) + must(read(1'000)) + std::string(kReadForEver);
  EXPECT_EQ(run(command(body), brief).status, RunStatus::timeout);

  std::stop_source source;
  Invocation stopped = invocation();
  stopped.limits.gas = kAmpleGas;
  stopped.stop = source.get_token();
  std::jthread canceller([&source] { source.request_stop(); });
  EXPECT_EQ(run(command(body), stopped).status, RunStatus::cancelled);
}

TEST_F(DataDirectory, DoesNotKeepOneLongReadFromItsDeadline) {
  write("large", "");
  fs::resize_file(data / "large", std::uintmax_t{1} << 40);
  Invocation brief = invocation();
  brief.limits = {.gas = kAmpleGas,
                  .memory_bytes = std::uint64_t{4} << 30,
                  .time = std::chrono::milliseconds(1)};
  const std::string body = "(drop (memory.grow (i32.const 32767)))" + must(open("large")) +
                           "(i32.store (i32.const 16) (i32.const 65536))"
                           "(i32.store (i32.const 20) (i32.const 0x7fff0000))" +
                           put(on_file("fd_read", "(i32.const 16) (i32.const 1) (i32.const 32)"));
  const Outcome outcome = run(command(body), brief);
  EXPECT_EQ(outcome.status, RunStatus::timeout);
  EXPECT_LT(outcome.gas_used, 0x7fff0000U);  // it was not read to the end
}

}  // namespace
}  // namespace vcp::wasm
