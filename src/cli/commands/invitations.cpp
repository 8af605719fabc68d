// SPDX-License-Identifier: Apache-2.0
#include "invitations.hpp"

#include <array>
#include <iostream>
#include <nlohmann/json.hpp>

#include "base/output/warning.hpp"
#include "command.hpp"
#include "vcp/base/text/plain_text.hpp"
#include "vcp/base/try.hpp"
#include "vcp/client/url.hpp"

namespace vcp::cli {

namespace {

struct InvitationArguments : CommonArguments {
  std::string owner;
  std::string name;
  std::string inviter;
  std::uint32_t max_nodes = 1;
  std::string valid_for = "24h";
  std::string url;
  bool service = false;
  bool link = false;
};

/// The coordinator as the other machine will see it.
struct JoinTarget {
  std::vector<client::Url> coordinators;
  bool offers_programs = false;
  bool has_own_authority = false;
  std::vector<std::string> other_urls = {};  ///< alternatives, if the URL is the server's guess
};

std::string whole_url(const client::Url& url) { return url.origin() + url.path; }

bool names_this_machine(const client::Url& url) {
  return url.host == "localhost" || url.host == "::1" || url.host == "0.0.0.0" ||
         url.host.starts_with("127.");
}

/// Chooses the address: the one that was given, or else the one that this session uses, since it is
/// known to work. If that is loopback, the server's own guess is better.
Result<JoinTarget> find_join_target(Session& session, const std::string& given_url) {
  VCP_TRY_ASSIGN(const std::string response, session.get("/installer"));
  VCP_TRY_ASSIGN(Json installer, parse_json(response));
  if (!installer.is_object()) return fail(Code::malformed, "the server's response is no object");
  JoinTarget target{.coordinators = {session.url()},
                    .offers_programs = !installer["programs"].empty(),
                    .has_own_authority = installer.contains("authority")};
  if (!given_url.empty()) {
    VCP_TRY_ASSIGN(target.coordinators, client::parse_urls(given_url));
  } else if (names_this_machine(session.url()) && !installer["urls"].empty()) {
    for (const Json& url : installer["urls"]) target.other_urls.push_back(as_text(url));
    VCP_TRY_ASSIGN(target.coordinators, client::parse_urls(target.other_urls.front()));
    target.other_urls.erase(target.other_urls.begin());
    if (target.coordinators.front().tls && !target.has_own_authority) {
      print_warning("the coordinator's certificate must be valid for " +
                    target.coordinators.front().host + "; if it is not, give its name with --url");
    }
  }
  if (!target.coordinators.front().tls) target.has_own_authority = false;
  return target;
}

void warn_of_join_target(const JoinTarget& target, bool needs_program) {
  const client::Url& url = target.coordinators.front();
  if (names_this_machine(url)) {
    print_warning("no other machine can reach " + whole_url(url) +
                  ", so the invitation works only on this one. Start vcpd with --auto-tls --listen "
                  "0.0.0.0:" +
                  std::to_string(url.port) +
                  " or, if a proxy is in front of it, give the proxy's address with --url");
  } else if (!url.tls) {
    print_warning(whole_url(url) +
                  " has no TLS, so anyone on the network can read the invitation, the node's token "
                  "and all tasks. Start vcpd with --auto-tls, or give an https address with --url");
  }
  if (needs_program && !target.offers_programs) {
    print_warning(
        "the coordinator has no vcp-node to offer, so the other machine must have it installed. "
        "Install it beside vcpd, or set node_programs");
  }
}

void explain_invitation(const Json& invitation, const JoinTarget& target,
                        const InvitationArguments& arguments) {
  const std::string nodes = cell(invitation, "/max_nodes");
  const std::string action =
      arguments.link ? "Open this link in a browser on " : "Paste this line on ";
  std::cerr << plain_text(action +
                          (nodes == "1" ? "the other machine" : "up to " + nodes + " machines") +
                          " before " + cell(invitation, "/expires_at") + ". The owner will be " +
                          cell(invitation, "/owner") + ".")
            << '\n';
  if (arguments.service)
    std::cerr << "For a system service instead of a user's, put sudo in front of it.\n";
  if (!target.other_urls.empty()) {
    std::cerr << "The coordinator has more addresses, which --url selects:";
    for (const std::string& url : target.other_urls) std::cerr << ' ' << plain_text(url);
    std::cerr << '\n';
  }
}

void explain_certificate_warning(const JoinTarget& target) {
  if (!target.has_own_authority) return;
  std::cerr << "A browser will warn that it does not know the mesh's certificate authority.\n";
}

/// Prints the line, the link or the JSON. Whatever is only for people goes to standard error.
Result<Exit> print_invitation(Json invitation, const JoinTarget& target,
                              const InvitationArguments& arguments) {
  // A request that had to be repeated gets no secret.
  if (!invitation.contains("secret"))
    return fail(Code::unavailable, "the invitation's secret was lost; try again");
  const bool has_link = invitation.contains("link");
  if (arguments.link && !has_link) {
    return fail(Code::unavailable,
                "browsers cannot join, because this vcpd was built without their sandbox. Use a "
                "released vcpd, or run scripts/install-dependencies and build it again");
  }
  const std::string command = as_text(invitation["command"]);
  const std::string link = has_link ? as_text(invitation["link"]) : "";
  warn_of_join_target(target, !arguments.link);
  if (arguments.json) return print(to_text(invitation) + "\n");

  explain_invitation(invitation, target, arguments);
  if (arguments.link) {
    explain_certificate_warning(target);
    return print(link + "\n");
  }
  Result<Exit> printed = print(command + "\n");
  if (printed && has_link) {
    std::cerr << "Or open this link in a browser, on any system:\n" << plain_text(link) << '\n';
    explain_certificate_warning(target);
  }
  return printed;
}

Result<Exit> invite(Session& session, const InvitationArguments& arguments) {
  VCP_TRY_ASSIGN(const JoinTarget target, find_join_target(session, arguments.url));
  const auto valid_for =
      std::chrono::floor<std::chrono::seconds>(*parse_duration(arguments.valid_for));
  std::string urls;
  for (const client::Url& url : target.coordinators) {
    urls += (urls.empty() ? "" : ",") + whole_url(url);
  }
  Json body{{"url", urls},
            {"service", arguments.service},
            {"max_nodes", arguments.max_nodes},
            {"valid_for_sec", valid_for.count()}};
  if (!arguments.owner.empty()) body["owner"] = arguments.owner;
  if (!arguments.name.empty()) body["name"] = arguments.name;
  if (!arguments.inviter.empty()) body["inviter"] = arguments.inviter;
  VCP_TRY_ASSIGN(const std::string response,
                 session.post("/invitations", to_text(body), "application/json"));
  VCP_TRY_ASSIGN(const Json invitation, parse_json(response));

  Result<Exit> printed = print_invitation(invitation, target, arguments);
  if (printed) return printed;
  const std::string id = cell(invitation, "/invitation_id");
  if (session.remove("/invitations/" + client::percent_encode(id))) {
    printed.error().message += "; the new invitation has been revoked";
  }
  return printed;
}

constexpr auto kInvitationColumns = std::to_array<Column>({
    {"ID", "/invitation_id"},
    {"STATUS", "/status"},
    {"OWNER", "/owner"},
    {"NAME", "/name"},
    {"JOINED", "/joined"},
    {"OF", "/max_nodes"},
    {"EXPIRES", "/expires_at"},
});

void declare_invite(CLI::App& verb, InvitationArguments& arguments) {
  CLI::Option* const service = verb.add_flag(
      "--service", arguments.service,
      "make the line install a systemd service, instead of running the node in a terminal");
  verb.add_flag("--link", arguments.link, "print only the link, which makes a browser tab a node")
      ->excludes(service);
  add_bounded(verb, "--max-nodes", arguments.max_nodes, 1, 100'000,
              "how many machines or tabs can join");
  add_duration(verb, "--valid-for", arguments.valid_for,
               "time until the invitation expires, such as 30m or 7d; at most a year");
  verb.add_option("--owner", arguments.owner,
                  "owner of the nodes; quorums can count an owner's nodes as one (default: a new "
                  "owner)");
  verb.add_option("--name", arguments.name, "whom the invitation is for, as shown in the list");
  verb.add_option("--from", arguments.inviter, "who is asking, as shown on the other machine")
      ->option_text("NAME");
  verb.add_option("--url", arguments.url,
                  "address under which the other machine reaches the coordinator; separate several "
                  "with commas (default: that of --server or, if that is "
                  "loopback, the coordinator's address on its network)")
      ->type_name("URL")
      ->check(urls_problem);
  add_json(verb, arguments.json, "print JSON, with the members command and link");
}

}  // namespace

std::string address_for_nodes(Session& session, const std::string& servers) {
  if (!names_this_machine(session.url())) return servers;
  const Result<JoinTarget> target = find_join_target(session, "");
  if (target && !names_this_machine(target->coordinators.front())) {
    return whole_url(target->coordinators.front());
  }
  print_warning("no other machine can reach " + servers + "; give the nodes' address with --url");
  return servers;
}

std::string urls_problem(const std::string& text) {
  const auto urls = client::parse_urls(text);
  return urls ? std::string() : urls.error().message;
}

void add_invitations(const Group& nodes) {
  auto arguments = std::make_shared<InvitationArguments>();

  const Group group{
      nodes.app, nodes.commands, {"INVITATION", "the invitation's id, from vcp nodes invitations"}};
  CLI::App* verb = group.add(
      {"invite", "Print a line that makes a Linux machine a node, and a link for browsers", kPlain,
       "--max-nodes 5 --valid-for 7d"},
      arguments, invite);
  declare_invite(*verb, *arguments);
  group.add({"invitations", "List invitations", kList}, arguments,
            list_resources(kInvitationColumns));
  group.add({"uninvite", "Revoke an invitation; the nodes that have joined stay", kId}, arguments,
            remove_resource);
}

}  // namespace vcp::cli
