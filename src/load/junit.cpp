// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "report.hpp"
#include "xml.hpp"

namespace vcp::load {
namespace {

struct TestCase {
  std::string name;  ///< has no figures, because CI systems follow a case by its name
  bool passed = false;
  std::string text;
};

std::string outcomes_of(const Recorder& recorder) {
  std::string text = fmt::format("{} of {} succeeded", recorder.count(), recorder.total());
  for (const auto& [reason, count] : recorder.failures()) {
    text += fmt::format("; {} × {}", count, reason);
    if (recorder.examples().contains(reason)) text += " (" + recorder.examples().at(reason) + ")";
  }
  for (const std::string& outage : describe_outages(recorder)) text += "; " + outage;
  return text;
}

std::vector<TestCase> cases_of(const Run& run) {
  std::vector<TestCase> cases;
  cases.push_back(
      {"the run is complete", run.errors.empty(), fmt::format("{}", fmt::join(run.errors, "; "))});
  for (const Recorder& each : run.recorders) {
    cases.push_back({each.name(), has_succeeded(run, each), outcomes_of(each)});
  }
  for (const Comparison& each : comparisons(run)) {
    cases.push_back({fmt::format("{}: {}", each.request, each.threshold.metric.name), each.passed(),
                     each.describe()});
  }
  return cases;
}

}  // namespace

std::string to_junit(const Run& run) {
  const std::vector<TestCase> cases = cases_of(run);
  const std::string suite = xml_text("vcp-load." + run.scenario);
  double seconds = 0;
  for (const Recorder& each : run.recorders)
    seconds = std::max(seconds, seconds_of(each.elapsed()));
  std::string xml = fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
      "  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" errors=\"0\" time=\"{:.3f}\">\n",
      suite, cases.size(), std::ranges::count(cases, false, &TestCase::passed), seconds);
  for (const TestCase& each : cases) {
    const std::string text = xml_text(each.text);
    xml += fmt::format("    <testcase classname=\"{}\" name=\"{}\">{}</testcase>\n", suite,
                       xml_text(each.name),
                       each.passed ? fmt::format("<system-out>{}</system-out>", text)
                                   : fmt::format("<failure message=\"{0}\">{0}</failure>", text));
  }
  return xml + "  </testsuite>\n</testsuites>\n";
}

}  // namespace vcp::load
