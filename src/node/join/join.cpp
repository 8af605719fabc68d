// SPDX-License-Identifier: Apache-2.0
#include "join.hpp"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <system_error>

#include "identity.hpp"
#include "installation.hpp"
#include "membership.hpp"
#include "program/data_dir.hpp"
#include "service.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/text/shell_word.hpp"
#include "vcp/base/text/text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/token.hpp"
#include "vcp/config/config.hpp"
#include "vcp/wasm/engine.hpp"
#include "vcp/wasm/self_test.hpp"

namespace vcp::node {

namespace fs = std::filesystem;

namespace {

constexpr const char* kInvitationVariable = "VCP_INVITATION";
constexpr std::size_t kMaxCaFileBytes = 4 << 20;
constexpr std::chrono::hours kToleratedClockError{24};

/// Takes the invitation out of the environment, so that no child process inherits it.
Result<client::Token> take_invitation() {
  const char* const variable = std::getenv(kInvitationVariable);
  std::string given = variable == nullptr ? "" : variable;
  // Some mail programs break even a word if it is longer than a line. A remark may follow it.
  std::erase_if(given, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
  const std::string text = client::find_token(given.substr(0, given.find('(')));
  ::unsetenv(kInvitationVariable);
  if (text.empty()) {
    return fail(Code::invalid,
                "VCP_INVITATION is not set. Paste the whole line that `vcp nodes invite` printed, "
                "without line breaks");
  }
  auto token = client::parse_token(text);
  const std::string_view problem =
      token ? protocol::problem_of_invitation(token->secret) : "is cut off or damaged";
  if (problem.empty()) return token;
  return fail(Code::invalid, "VCP_INVITATION " + std::string(problem) +
                                 ". Copy the whole line again, or ask for a new invitation");
}

Result<Installation> choose_installation(const Settings& settings, bool as_service) {
  Installation system = Installation::of_system();
  const bool is_root = ::geteuid() == 0;
  if (!settings.data_dir.empty()) {
    if (!is_root || !as_service) return Installation::of_user(settings.data_dir);
    return fail(Code::invalid, "--data-dir: the system service always keeps its data in " +
                                   system.data_dir().string());
  }
  if (is_root && (as_service || system.exists())) return system;
  if (!system.exists()) return Installation::of_user("");
  return fail(Code::conflict,
              "this machine already has a node that is a system service. To update it, put sudo in "
              "front of the line; for a second node, add --data-dir and --node-id");
}

/// Returns the registration of a node that is not running yet. Fails if it could run no tasks.
Result<Registration> test_machine(const Settings& settings, const wasm::CompilerProgram& program) {
  VCP_TRY_ASSIGN(AgentOptions options, to_options(settings, Machine(settings.sensors)));
  VCP_TRY(training_data(settings));
  VCP_TRY_ASSIGN(const auto engine, wasm::Engine::create());
  const wasm::Compiler compiler(program);
  VCP_TRY(wasm::test_sandbox(engine, compiler, {.threads = options.registration.threads}));
  options.registration.engine = engine.name();
  options.registration.leaving = true;
  return std::move(options.registration);
}

void introduce(const protocol::InvitationTerms& terms, const std::string& coordinator) {
  if (!terms.inviter.empty()) {
    std::cout << "This invitation to " << coordinator << " is from " << plain_text(terms.inviter)
              << ".\n";
  }
  const Time now = SystemClock().now();
  if (std::chrono::abs(now - terms.now) <= kToleratedClockError) return;
  std::cerr << "vcp-node: warning: this machine's clock shows " << to_rfc3339(now)
            << ", and the coordinator's " << to_rfc3339(terms.now)
            << ". Correct the one that is wrong, or certificates may be refused.\n";
}

/// Replaces this process with the installed program, which gets its settings only from their file.
Result<> run_installed(const Installation& installation) {
  std::vector<char*> variables;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (!std::string_view(*variable).starts_with("VCP_")) variables.push_back(*variable);
  }
  variables.push_back(nullptr);
  const fs::path program = installation.program();
  std::cout.flush();
  ::closefrom(STDERR_FILENO + 1);  // The script has left the deleted download open.
  ::execle(program.c_str(), program.c_str(), "--config", installation.settings_file().c_str(),
           static_cast<char*>(nullptr), variables.data());
  return fail(Code::io,
              "cannot run " + program.string() + ": " + std::generic_category().message(errno));
}

/// Returns the name that follows `taken` among `host`, `host-2`, `host-3` and so on. Returns
/// nullopt if `taken` is the last of these, or none of them.
std::optional<std::string> next_name(const std::string& host, const std::string& taken) {
  constexpr int kLastNumber = 999;
  constexpr std::size_t kMaxStemBytes = 60;  // Names have at most 64.
  std::string name = host;
  for (int number = 2; number <= kLastNumber; ++number) {
    const bool is_next = name == taken;
    name = host.substr(0, kMaxStemBytes) + '-' + std::to_string(number);
    if (is_next) return name;
  }
  return std::nullopt;
}

/// One attempt to join, on an installation that has been claimed.
class Joining {
 public:
  Joining(CLI::App& app, Settings& settings, const Installation& installation, Identity identity)
      : app_(app),
        settings_(settings),
        installation_(installation),
        identity_(std::move(identity)) {}

  /// Makes sure that the installation has a node's token. If this fails, the coordinator has not
  /// counted the invitation as used, or else will not count it again.
  Result<> become_member(const std::string& secret, const wasm::CompilerProgram& compiler) {
    VCP_TRY(installation_.check_can_run_programs());
    const bool is_name_given = !settings_.node_id.empty();
    std::optional<Settings> before;
    if (installation_.exists()) {
      VCP_TRY_ASSIGN(before, installation_.read_settings());
      // The fingerprint is the invitation's, even if that has none.
      const std::string fingerprint = settings_.ca_fingerprint;
      VCP_TRY(read_settings_file(app_, installation_.settings_file(), ""));
      settings_.ca_fingerprint = fingerprint;
    }
    VCP_TRY_ASSIGN(Registration registration, test_machine(settings_, compiler));
    VCP_TRY_ASSIGN(const auto membership, Membership::open(settings_));
    const auto terms = membership->inspect(secret);
    if (!terms && terms.error().code != Code::not_found) return std::unexpected(terms.error());

    if (before && !identity_.token().empty()) {
      VCP_TRY_ASSIGN(const bool is_member, is_still_member(*before, *membership));
      if (is_member) return stay_member(*before);
    }
    VCP_TRY(terms);
    introduce(*terms, settings_.coordinator);
    VCP_TRY(join_under_free_name(*membership, secret, std::move(registration), is_name_given));
    std::cout << "This machine has joined " << settings_.coordinator << " as the node "
              << settings_.node_id << ".\n";
    return {};
  }

  /// Returns whether the coordinator may know a node that only this installation can become.
  [[nodiscard]] bool has_identity() const { return !identity_.token().empty() || is_in_doubt_; }

  Result<> write_settings() const {
    std::vector<std::string> fl_data;
    for (const std::string& given : settings_.fl_data) {
      const std::size_t path = given.find('=') + 1;
      fl_data.push_back(given.substr(0, path) + fs::absolute(given.substr(path)).string());
    }
    // The service may be unable to read the original.
    std::vector<std::string> ca_file;
    if (!settings_.ca_file.empty()) {
      VCP_TRY_ASSIGN(const std::string pem, read_text_file(settings_.ca_file, kMaxCaFileBytes));
      ca_file.push_back(installation_.ca_file());
      VCP_TRY(installation_.write(ca_file.front(), pem));
    }
    std::vector<std::string> fingerprint;
    if (!settings_.ca_fingerprint.empty()) fingerprint.push_back(settings_.ca_fingerprint);
    return installation_.write_settings(
        format_settings_file(app_, {{"token_file", {}},
                                    {"node_id", {settings_.node_id}},
                                    {"data_dir", {installation_.data_dir()}},
                                    {"ca_file", ca_file},
                                    {"ca_fingerprint", fingerprint},
                                    {"fl_data", fl_data}}));
  }

 private:
  /// Asks whether the stored token is valid in the inviting mesh, without showing it to another.
  /// Returns false only if the node's own mesh has refused it, because the token is then replaced.
  Result<bool> is_still_member(const Settings& before, Membership& inviting) const {
    const bool has_same_trust = before.ca_fingerprint == settings_.ca_fingerprint;
    const bool has_same_address = before.coordinator == settings_.coordinator;
    const bool has_authority = !before.ca_fingerprint.empty();
    if (has_same_trust && has_authority) return inviting.accepts(identity_.token());
    if (!has_same_address) {
      return fail(Code::conflict, "this machine is already the node " + before.node_id + " of " +
                                      before.coordinator + ". Leave that mesh first, with `" +
                                      installation_.command("leave") +
                                      "`, or add --data-dir for a second node");
    }
    // A mesh that is replacing its authority is still trusted under the former one.
    VCP_TRY_ASSIGN(const auto former, Membership::open(before));
    const Result<bool> accepted = former->accepts(identity_.token());
    if (accepted && (*accepted || has_authority)) return *accepted;
    if (!accepted && has_same_trust) return std::unexpected(accepted.error());
    return fail(Code::conflict,
                "this machine is already the node " + before.node_id + ", but " +
                    (accepted ? "that node was removed" : "its mesh has a new authority") +
                    ", or another mesh now answers at " + before.coordinator +
                    ". To give up the node, run `" + installation_.command("leave --force") +
                    "` and paste the line again. To keep it, add --data-dir for a second node");
  }

  Result<> stay_member(const Settings& before) {
    // The identity is right even if the last attempt was interrupted before it wrote the settings.
    VCP_TRY_ASSIGN(const std::string name, identity_.name("", before.node_id));
    if (settings_.node_id != name && settings_.node_id != before.node_id) {
      return fail(Code::conflict, "this machine is already the node " + name +
                                      ". To rename it, first run `" +
                                      installation_.command("leave") + "`");
    }
    settings_.node_id = name;
    std::cout << "This machine is already the node " << name << " of " << settings_.coordinator
              << ", so the invitation was not used.\n";
    return {};
  }

  /// Redeems the invitation. A name that was not chosen, but comes from the host, is numbered if it
  /// is taken. A refusal does not count as a use.
  Result<> join_under_free_name(Membership& membership, const std::string& secret,
                                Registration registration, bool is_name_given) {
    const std::string host = default_node_id();
    if (settings_.node_id.empty()) settings_.node_id = host;
    while (true) {
      // The settings mark the folder as an installation, so they must be there before any token is.
      if (identity_.token().empty()) VCP_TRY(write_settings());
      registration.node_id = settings_.node_id;
      Result<> redeemed = redeem(membership, secret, registration);
      if (redeemed || redeemed.error().code != Code::conflict || is_name_given) return redeemed;
      std::optional<std::string> next = next_name(host, settings_.node_id);
      if (!next) return redeemed;
      settings_.node_id = std::move(*next);
    }
  }

  Result<> redeem(Membership& membership, const std::string& secret,
                  const Registration& registration) {
    SystemRandom random;
    VCP_TRY_ASSIGN(const std::string key,
                   identity_.registration_key(secret + " " + registration.node_id, random));
    is_in_doubt_ = true;
    auto token = membership.redeem(secret, registration, key);
    if (token) {
      VCP_TRY(identity_.save_name(registration.node_id));
      return identity_.save_token(std::move(*token));
    }
    Error& error = token.error();
    is_in_doubt_ = client::is_transient(error.code);
    if (is_in_doubt_) error.message += ". Paste the line again; that does not count as another use";
    if (error.code == Code::conflict) {
      error.message = "the mesh already has a node named " + registration.node_id +
                      ". Paste the line again with `--node-id NAME` at its end or, if this machine "
                      "replaces that node, ask the operator to run `vcp nodes rm " +
                      registration.node_id + "`. The invitation was not used";
    }
    return std::unexpected(std::move(error));
  }

  CLI::App& app_;
  Settings& settings_;
  const Installation& installation_;
  Identity identity_;
  bool is_in_doubt_ = false;  ///< the coordinator may have registered the node without saying so
};

Result<> start_service(const Installation& installation, const Service& service,
                       const Settings& settings) {
  VCP_TRY(service.install(std::chrono::seconds(settings.grace_sec)));
  std::cout << "It runs as the " << (installation.is_system() ? "system" : "user")
            << " service vcp-node.\n";
  if (!service.keep_running_after_logout()) {
    std::cout << "It stops when you log out, unless you run: sudo loginctl enable-linger "
              << ::getuid() << '\n';
  }
  return {};
}

void print_next_steps(const Installation& installation) {
  std::cout << "To see its work:      " << installation.command("status") << '\n'
            << "To remove everything: " << installation.command("leave") << '\n';
}

}  // namespace

Result<> join_mesh(CLI::App& app, Settings& settings, bool as_service,
                   const wasm::CompilerProgram& compiler) {
  VCP_TRY_ASSIGN(const client::Token invitation, take_invitation());
  if (settings.coordinator.empty()) return fail(Code::invalid, "--coordinator: is required");
  if (settings.ca_fingerprint.empty() && invitation.authority) {
    settings.ca_fingerprint = invitation.authority->to_string();
  }
  VCP_TRY_ASSIGN(const Installation installation, choose_installation(settings, as_service));
  VCP_TRY(installation.check_is_of_this_machine());
  const Service service(installation);
  const bool has_service = service.is_installed();
  as_service = as_service || has_service || installation.is_system();
  if (as_service) VCP_TRY(service.check_can_install());

  VCP_TRY_ASSIGN(const File claim, installation.claim());
  const bool is_new = !installation.exists();
  if (!has_service && is_locked(installation.data_dir())) {
    return fail(Code::conflict,
                "this machine's node is already running. To restart or change it, "
                "stop it with Ctrl-C and paste the line again");
  }
  VCP_TRY_ASSIGN(Identity identity, Identity::open(installation.folder()));
  Joining joining(app, settings, installation, std::move(identity));
  if (Result<> joined = joining.become_member(invitation.secret, compiler); !joined) {
    if (is_new && !joining.has_identity()) VCP_TRY(installation.remove());
    return joined;
  }

  VCP_TRY(joining.write_settings());
  VCP_TRY(installation.install_program());
  // deploy/install.sh sets the variable after it has checked the archive's hash.
  const Result<> has_code = installation.install_machine_code(std::getenv("VCP_JOIN_CODE_ARCHIVE"));
  if (!has_code) {
    std::cout << "It will compile what it needs, because its machine code was not installed: "
              << has_code.error().message << '\n';
  }
  if (has_service) VCP_TRY(service.stop());
  VCP_TRY(installation.forget_copied_settings());
  if (as_service) {
    VCP_TRY(start_service(installation, service, settings));
    print_next_steps(installation);
    return {};
  }
  std::cout << "It runs until you press Ctrl-C or close this terminal.\n"
            << "To start it again:    " << shell_word(installation.program().native())
            << " --config " << shell_word(installation.settings_file().native()) << '\n';
  print_next_steps(installation);
  return run_installed(installation);
}

}  // namespace vcp::node
