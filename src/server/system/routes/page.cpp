// SPDX-License-Identifier: Apache-2.0
// Routes for browsers: the web page at /, the API reference at /docs, the page at /join that
// makes a tab a node, their static files, and the page that replays exported folders.
#include "page.hpp"

#include <algorithm>

#include "tab_files.hpp"
#include "web_files.hpp"

namespace vcp::rest {

using http::Request;
using http::Response;

namespace {

constexpr std::string_view kHtml = "text/html; charset=utf-8";

/// The Content-Security-Policy: load only our own files, and never interpret strings as markup.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

/// The page at / also runs one inline script, which adds a missing final slash to its address.
std::string front_page_policy() {
  constexpr std::size_t kEndOfScripts = kPolicy.find(';', kPolicy.find("script-src"));
  return std::string(kPolicy).insert(kEndOfScripts,
                                     " 'sha256-Y0XQXim+tYaQcAlmS1dYZNrXaA35dbh2JJjuetb29NM='");
}

/// The page at /join also starts workers and passes compiled modules between them. The bucket's
/// origin is appended to the last directive.
constexpr std::string_view kJoinPagePolicy =
    "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; "
    "style-src 'self'; img-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types default; connect-src 'self'";

/// A worker has the policy of its script, and this one lets it fetch and load nothing.
constexpr std::string_view kWorkerPolicy = "default-src 'none'; script-src 'wasm-unsafe-eval'";

std::string_view media_type_of(std::string_view path) {
  if (path.ends_with(".wasm")) return "application/wasm";
  if (path.ends_with(".html")) return kHtml;
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  if (path.ends_with(".svg")) return "image/svg+xml";
  return "text/javascript; charset=utf-8";
}

Response file_response(std::string_view media_type, std::string content,
                       std::string_view policy = kPolicy) {
  return {.status = 200,
          .content_type = media_type,
          .body = std::move(content),
          .headers = {{"Content-Security-Policy", std::string(policy)},
                      {"Cache-Control", "no-cache"},
                      {"Referrer-Policy", "no-referrer"},
                      {"X-Content-Type-Options", "nosniff"}}};
}

http::Route file_route(std::string_view pattern, const WebFile& file,
                       std::string_view policy = kPolicy) {
  return {.method = Method::get,
          .pattern = pattern,
          .roles = kPublic,
          .etag = true,
          .handler = http::Reply([&file, kept = std::string(policy)](Request&) {
            return file_response(media_type_of(file.path), std::string(file.content), kept);
          })};
}

/// Leads from a page's file to the address that its links are relative to.
http::Route redirect_route(std::string_view pattern, std::string_view target) {
  return {.method = Method::get,
          .pattern = pattern,
          .roles = kPublic,
          .handler = http::Reply([target](Request&) {
            Response response{.status = 308, .content_type = kHtml};
            response.headers.emplace_back("Location", std::string(target));
            return response;
          })};
}

const WebFile& find_file(std::span<const WebFile> files, std::string_view path) {
  return *std::ranges::find(files, path, &WebFile::path);
}

void add_tab_routes(std::vector<http::Route>& routes, std::string_view bucket_origin) {
  for (const WebFile& file : tab_files()) {
    if (file.path.ends_with(".html")) continue;  // Pages have addresses of their own.
    // Browsers ignore the policy of a file unless it is a worker's script.
    routes.push_back(file_route(file.path, file, kWorkerPolicy));
  }
  const std::string_view page = accepts_tabs() ? "/web/tab/join.html" : "/web/tab/no_core.html";
  std::string policy(kJoinPagePolicy);
  if (!bucket_origin.empty()) policy.append(" ").append(bucket_origin);
  routes.push_back(file_route(kJoinPagePath, find_file(tab_files(), page), policy));
}

/// The replay page is a download, so that a stranger's folder is never opened in the origin that
/// holds the user's token.
http::Route replay_page_route() {
  return {.method = Method::get,
          .pattern = "/vcp-replay.html",
          .roles = kPublic,
          .etag = true,
          .handler = http::Reply([](Request&) {
            const WebFile& page = find_file(tab_files(), "/web/tab/vcp-replay.html");
            Response response = file_response(kHtml, std::string(page.content));
            response.headers.emplace_back("Content-Disposition", "attachment");
            return response;
          })};
}

}  // namespace

std::vector<http::Route> page_routes(std::string_view bucket_origin) {
  std::vector<http::Route> routes;
  for (const WebFile& file : web_files()) {
    if (!file.path.ends_with(".html")) routes.push_back(file_route(file.path, file));
  }
  routes.push_back(redirect_route("/web/index.html", "../"));
  routes.push_back(redirect_route("/web/docs.html", "../docs"));
  http::Route& front = routes.emplace_back(
      file_route("/", find_file(web_files(), "/web/index.html"), front_page_policy()));
  front.for_browsers = true;
  add_tab_routes(routes, bucket_origin);
  routes.push_back(replay_page_route());
  return routes;
}

bool accepts_tabs() {
  return std::ranges::count(tab_files(), std::string_view("/web/tab/core.wasm"), &WebFile::path) >
         0;
}

std::string render_docs(const Endpoints& endpoints) {
  std::string list = "<noscript><ul>\n";
  for (const Endpoint& endpoint : endpoints.all()) {
    list.append("<li><code>").append(endpoint.path).append("</code> ");
    list.append(endpoint.summary).append("</li>\n");
  }
  list += "</ul></noscript>\n";
  std::string page(find_file(web_files(), "/web/docs.html").content);
  page.insert(page.rfind("</body>"), list);
  return page;
}

Response html_response(std::string page) { return file_response(kHtml, std::move(page)); }

}  // namespace vcp::rest
