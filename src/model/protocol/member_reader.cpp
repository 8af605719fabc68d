// SPDX-License-Identifier: Apache-2.0
#include "vcp/model/protocol/member_reader.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>

#include "vcp/base/text/plain_text.hpp"

namespace vcp::protocol {

using json::Kind;

namespace {

bool conforms_to(Text rule, std::string_view text) {
  if (rule == Text::no_nul) return !text.contains('\0');
  return rule != Text::one_line || plain_text(text) == text;
}

std::string_view rule_text(Text rule) {
  if (rule == Text::no_nul) return " without NUL";
  return rule == Text::one_line ? " without control characters" : "";
}

Range<std::size_t> length_of(const FieldSpec& about) {
  const bool is_bounded = about.greatest != FieldSpec::kAny;
  return {static_cast<std::size_t>(about.least), is_bounded
                                                     ? static_cast<std::size_t>(about.greatest)
                                                     : std::numeric_limits<std::size_t>::max()};
}

/// Returns the error message for an invalid string in a list.
std::string element_error(const FieldSpec& about) {
  std::string words = "must be a string";
  if (about.greatest == FieldSpec::kAny) {
    if (about.least > 0) words += " that is not empty";
  } else {
    words += about.least == 0 ? fmt::format(" of at most {} bytes", about.greatest)
                              : fmt::format(" of {} to {} bytes", about.least, about.greatest);
  }
  return words.append(rule_text(about.text));
}

std::string key_error(const FieldSpec& about) {
  std::string words = about.key == FieldSpec::kAnyCount
                          ? "the name must not be empty"
                          : fmt::format("the name must be 1 to {} bytes long", about.key);
  if (about.text != Text::any)
    words += fmt::format(", and must be a string{} or '='", rule_text(about.text));
  return words;
}

bool is_good_key(std::string_view key, const FieldSpec& about) {
  if (about.text == Text::any && about.key == FieldSpec::kAnyCount) return true;
  return !key.empty() && key.size() <= about.key && conforms_to(about.text, key) &&
         (about.text == Text::any || !key.contains('='));
}

/// Returns a string element of a list, or nullopt if it is invalid.
std::optional<std::string> element(const json::Value& value, const FieldSpec& about) {
  const Range<std::size_t> length = length_of(about);
  auto text = value.as_string();
  if (text && (text->size() < length.least || text->size() > length.greatest ||
               !conforms_to(about.text, *text))) {
    text.reset();
  }
  return text;
}

/// Returns an array or object member. Records an error if it has the wrong kind or is too long.
std::optional<json::Value> list(Fields& fields, const FieldSpec& about, Kind kind) {
  const std::string_view name = about.name.text();
  auto value = fields.value(name);
  if (!value || (value->is(kind) && value->size() <= about.count)) return value;
  std::string wanted = kind == Kind::array ? "must be an array" : "must be an object";
  if (about.count != FieldSpec::kAnyCount) wanted += fmt::format(" of at most {}", about.count);
  fields.fail(name, wanted + (about.text == Text::json_array ? " values" : " strings"));
  return std::nullopt;
}

/// Reads an object with arbitrary keys. `read` returns the parsed value, or nullopt if invalid.
template <class T, class Read>
bool read_pairs(Fields& fields, const FieldSpec& about,
                std::vector<std::pair<std::string, T>>& pairs, std::string_view wanted, Read read) {
  const auto object = list(fields, about, Kind::object);
  if (!object) return false;
  for (const json::Item& item : *object) {
    std::optional<T> value = read(item.value);
    const bool good_key = is_good_key(item.name, about);
    if (good_key && value) {
      pairs.emplace_back(item.name, std::move(*value));
    } else {
      fields.errors().add(json::pointer(fields.pointer(about.name.text()), item.name),
                          good_key ? element_error(about).append(wanted) : key_error(about));
    }
  }
  return true;
}

}  // namespace

bool MemberReader::read(bool& value, const FieldSpec& about) {
  const auto given = fields_.boolean(about.name.text());
  if (given) value = *given;
  return given.has_value();
}

bool MemberReader::read(std::int32_t& value, const FieldSpec& about) {
  const auto given = fields_.value(about.name.text());
  const auto number = given ? given->as_int64() : std::nullopt;
  if (number && std::in_range<std::int32_t>(*number)) {
    value = static_cast<std::int32_t>(*number);
    return true;
  }
  if (given) fields_.fail(about.name.text(), "must be a 32-bit integer");
  return false;
}

bool MemberReader::read(double& value, const FieldSpec& about) {
  const std::string_view name = about.name.text();
  const auto given = fields_.number(name, {about.least, about.greatest});
  if (!given) return false;
  const bool too_low = about.above && *given == about.least;
  if (too_low || (about.below && *given == about.greatest)) {
    fields_.fail(name, too_low ? fmt::format("must be above {}", about.least)
                               : fmt::format("must be below {}", about.greatest));
    return false;
  }
  value = *given;
  return true;
}

bool MemberReader::read(Digest& value, const FieldSpec& about) {
  const auto given = fields_.digest(about.name.text());
  if (given) value = *given;
  return given.has_value();
}

bool MemberReader::read(Time& value, const FieldSpec& about) {
  const auto given = fields_.time(about.name.text());
  if (given) value = *given;
  return given.has_value();
}

bool MemberReader::read(std::string& value, const FieldSpec& about) {
  const std::string_view name = about.name.text();
  if (about.text == Text::json || about.text == Text::json_array) {
    const auto given =
        about.text == Text::json ? fields_.value(name) : list(fields_, about, Kind::array);
    if (!given) return false;
    if (const auto most = length_of(about).greatest; given->source().size() > most) {
      fields_.fail(name, fmt::format("must be at most {} bytes long", most));
      return false;
    }
    value = std::string(given->source());  // Cheaper than assigning the view.
    return true;
  }
  if (!about.names.empty()) {
    const auto at = fields_.choice(name, about.names);
    if (at) value = about.names[*at];
    return at.has_value();
  }
  auto given =
      about.text == Text::base64 ? fields_.base64(name) : fields_.text(name, length_of(about));
  if (!given) return false;
  if (!conforms_to(about.text, *given)) {
    fields_.fail(name, fmt::format("must be a string{}", rule_text(about.text)));
    return false;
  }
  value = std::move(*given);
  return true;
}

bool MemberReader::read(std::vector<std::uint32_t>& values, const FieldSpec& about) {
  const auto array = elements(about);
  if (!array) return false;
  const auto least = static_cast<std::uint32_t>(about.least);
  const auto greatest = static_cast<std::uint32_t>(std::min<double>(about.greatest, UINT32_MAX));
  for (const json::Item& item : *array) {
    const auto number = item.value.as_uint64();
    if (!number || *number < least || *number > greatest) {
      fields_.errors().add(json::pointer(fields_.pointer(about.name.text()), values.size()),
                           fmt::format("must be an integer from {} to {}", least, greatest));
      return false;
    }
    values.push_back(static_cast<std::uint32_t>(*number));
  }
  return true;
}

bool MemberReader::read(std::vector<std::string>& values, const FieldSpec& about) {
  const auto array = list(fields_, about, Kind::array);
  if (!array) return false;
  for (const json::Item& item : *array) {
    auto text = element(item.value, about);
    if (!text) {
      fields_.errors().add(json::pointer(fields_.pointer(about.name.text()), values.size()),
                           element_error(about));
    }
    values.push_back(std::move(text).value_or(""));  // Keeps later indexes correct.
  }
  return true;
}

bool MemberReader::read(std::map<std::string, std::string>& values, const FieldSpec& about) {
  std::vector<std::pair<std::string, std::string>> pairs;
  const bool good = read(pairs, about);
  values.insert(std::move_iterator(pairs.begin()), std::move_iterator(pairs.end()));
  return good;
}

bool MemberReader::read(std::vector<std::pair<std::string, std::string>>& values,
                        const FieldSpec& about) {
  const auto text = [&about](const json::Value& value) { return element(value, about); };
  const bool good = read_pairs(fields_, about, values, "", text);
  // Receipts list names in sorted order, and a task must be reproducible from its receipt alone.
  std::ranges::sort(values);
  return good;
}

bool MemberReader::read(std::vector<std::pair<std::string, std::optional<std::string>>>& values,
                        const FieldSpec& about) {
  const auto text_or_true = [&about](const json::Value& value) {
    std::optional<std::optional<std::string>> given;
    if (auto text = element(value, about)) given = std::move(text);
    if (value.as_bool() == true) given.emplace();
    return given;
  };
  return read_pairs(fields_, about, values, ", or true for any value", text_or_true);
}

std::optional<json::Value> MemberReader::elements(const FieldSpec& about) {
  const auto array = fields_.value(about.name.text());
  if (!array || (array->is(Kind::array) && array->size() <= about.count)) return array;
  std::string wanted = "must be an array";
  if (about.count != FieldSpec::kAnyCount) wanted += fmt::format(" of at most {}", about.count);
  fields_.fail(about.name.text(), std::move(wanted));
  return std::nullopt;
}

std::optional<std::uint64_t> MemberReader::integer(std::uint64_t greatest, const FieldSpec& about) {
  if (about.greatest != FieldSpec::kAny) greatest = static_cast<std::uint64_t>(about.greatest);
  return fields_.integer(about.name.text(), {static_cast<std::uint64_t>(about.least), greatest});
}

std::optional<std::size_t> MemberReader::choice(std::span<const std::string_view> names,
                                                const FieldSpec& about) {
  if (!about.names.empty()) {
    const auto allowed = fields_.choice(about.name.text(), about.names);
    if (!allowed) return std::nullopt;
    return static_cast<std::size_t>(std::ranges::find(names, about.names[*allowed]) -
                                    names.begin());
  }
  if (about.greatest != FieldSpec::kAny) {
    names = names.first(static_cast<std::size_t>(about.greatest) + 1);
  }
  return fields_.choice(about.name.text(), names);
}

}  // namespace vcp::protocol
