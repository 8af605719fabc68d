// SPDX-License-Identifier: Apache-2.0
#include "vcp/fl/safetensors.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

#include "vcp/base/json.hpp"
#include "vcp/base/try.hpp"

namespace vcp::fl {
namespace {

constexpr std::string_view kMetadata = "__metadata__";

struct Type {
  std::string_view name;
  std::uint64_t bits;        ///< per element
  std::size_t number_bytes;  ///< 0 if it is not averaged
};

/// Indexed by Dtype.
constexpr std::array<Type, 20> kTypes = {{
    {"BOOL", 8, 0}, {"F4", 4, 0},      {"F6_E2M3", 6, 0}, {"F6_E3M2", 6, 0}, {"U8", 8, 0},
    {"I8", 8, 0},   {"F8_E5M2", 8, 1}, {"F8_E4M3", 8, 1}, {"F8_E8M0", 8, 0}, {"I16", 16, 0},
    {"U16", 16, 0}, {"F16", 16, 2},    {"BF16", 16, 2},   {"I32", 32, 0},    {"U32", 32, 0},
    {"F32", 32, 4}, {"C64", 64, 4},    {"F64", 64, 8},    {"I64", 64, 0},    {"U64", 64, 0},
}};
static_assert(kTypes[std::to_underlying(Dtype::u64)].name == "U64");

constexpr const Type& type_of(Dtype dtype) { return kTypes[std::to_underlying(dtype)]; }

std::unexpected<Error> fail_header(std::string_view what) {
  return fail(Code::invalid, "not a safetensors header: " + std::string(what));
}

std::unexpected<Error> fail_tensor(std::string_view name, std::string_view what) {
  return fail(Code::invalid, "tensor " + json::quote(name) + " " + std::string(what));
}

std::optional<Dtype> parse_dtype(std::string_view name) {
  const auto found = std::ranges::find(kTypes, name, &Type::name);
  if (found == kTypes.end()) return std::nullopt;
  return static_cast<Dtype>(found - kTypes.begin());
}

/// Parses a count. Accepts only digits, although JSON would also allow 1.0 and 1e2.
std::optional<std::uint64_t> parse_count(json::Value value) {
  const bool digits =
      std::ranges::all_of(value.source(), [](char c) { return c >= '0' && c <= '9'; });
  return digits ? value.as_uint64() : std::nullopt;
}

std::optional<std::vector<std::uint64_t>> parse_counts(std::optional<json::Value> array) {
  if (!array || !array->is(json::Kind::array)) return std::nullopt;
  std::vector<std::uint64_t> counts;
  for (const json::Item item : *array) {
    const auto count = parse_count(item.value);
    if (!count) return std::nullopt;
    counts.push_back(*count);
  }
  return counts;
}

/// Returns the size of a tensor in bytes, or nullopt if its size in bits overflows 64 bits.
std::optional<std::uint64_t> byte_size(const std::vector<std::uint64_t>& shape, Dtype dtype) {
  std::uint64_t bits = type_of(dtype).bits;
  for (const std::uint64_t extent : shape) {
    if (__builtin_mul_overflow(bits, extent, &bits)) return std::nullopt;
  }
  return bits / 8 + (bits % 8 == 0 ? 0 : 1);
}

/// Identifies formats that are often uploaded by mistake from their first eight bytes. Returns an
/// empty string for anything else.
std::string_view other_format(std::string_view bytes) {
  constexpr std::string_view kPickle =
      "a Python pickle, as written by pickle, joblib or an old torch.save; for PyTorch see "
      "safetensors.torch.save_file";
  constexpr auto kFormats = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"PK\x03\x04",
       "a zip archive, as written by torch.save or numpy.savez; for PyTorch see "
       "safetensors.torch.save_file"},
      {"\x93NUMPY", "a NumPy array; see safetensors.numpy.save_file"},
      {"\x89HDF", "HDF5, as written by Keras; see safetensors.numpy.save_file"},
      {"GGUF", "GGUF"},
      {"\x1f\x8b\x08", "compressed with gzip; unpack it first"},
      {"\x80\x02", kPickle},
      {"\x80\x03", kPickle},
      {"\x80\x04", kPickle},
      {"\x80\x05", kPickle},
      {"version ", "a Git LFS pointer; fetch the model itself with git lfs pull"},
  });
  for (const auto& [magic, format] : kFormats) {
    if (bytes.starts_with(magic)) return format;
  }
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  constexpr std::string_view kSpace = " \t\r\n";
  if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  const auto is_text = [&](char c) { return (c >= ' ' && c <= '~') || kSpace.contains(c); };
  if (!std::ranges::all_of(bytes, is_text)) return "";
  bytes.remove_prefix(std::min(bytes.find_first_not_of(kSpace), bytes.size()));
  if (bytes.starts_with('<'))
    return "a web page (HTML or XML); check the download's link and login";
  if (bytes.starts_with('{')) return "JSON, such as a model's configuration or index";
  return "text, such as a web page or the error message of a download";
}

std::string describe(const std::vector<std::uint64_t>& shape) {
  std::string text = "[";
  for (const std::uint64_t extent : shape) {
    if (text.size() > 1) text += ", ";
    text += std::to_string(extent);
  }
  return text + "]";
}

Result<Tensor> parse_tensor(std::string_view name, json::Value entry) {
  if (entry.size() != 3) return fail_tensor(name, "needs dtype, shape and data_offsets only");
  const auto dtype = entry.find("dtype");
  const auto shape = parse_counts(entry.find("shape"));
  const auto offsets = parse_counts(entry.find("data_offsets"));
  if (!dtype || !dtype->is(json::Kind::string)) return fail_tensor(name, "needs a dtype");
  if (!shape) return fail_tensor(name, "needs a shape of non-negative integers");
  if (!offsets || offsets->size() != 2) return fail_tensor(name, "needs two data_offsets");

  const auto known = parse_dtype(dtype->as_string().value_or(""));
  if (!known) {
    return fail_tensor(
        name, "has the dtype " + std::string(dtype->source()) + ", which is not supported");
  }
  Tensor tensor{.name = std::string(name),
                .dtype = *known,
                .shape = *shape,
                .begin = offsets->front(),
                .end = offsets->back()};
  const auto bytes = byte_size(tensor.shape, tensor.dtype);
  if (!bytes) return fail_tensor(name, "is larger than any file");
  if (tensor.begin > tensor.end || tensor.end - tensor.begin != *bytes) {
    return fail_tensor(name, "has data_offsets that do not fit its shape and dtype");
  }
  return tensor;
}

Result<std::map<std::string, std::string>> parse_metadata(json::Value object) {
  if (!object.is(json::Kind::object)) return fail_header("__metadata__ is not an object");
  std::map<std::string, std::string> metadata;
  for (const json::Item item : object) {
    auto text = item.value.as_string();
    if (!text) return fail_header("__metadata__ maps to something other than strings");
    metadata.emplace(item.name, std::move(*text));
  }
  return metadata;
}

Result<> check_tiling(const std::vector<Tensor>& tensors) {
  std::uint64_t end = 0;
  for (const Tensor& tensor : tensors) {
    if (tensor.begin != end) return fail_tensor(tensor.name, "leaves a gap or overlaps another");
    end = tensor.end;
  }
  if (end > std::numeric_limits<std::int64_t>::max() - kLengthBytes - kMaxHeaderBytes) {
    return fail_header("the data is larger than any file");
  }
  return {};
}

void write_tensor(json::Writer& out, const Tensor& tensor) {
  out.key(tensor.name).begin_object();
  out.member("dtype", to_string(tensor.dtype));
  out.key("shape").begin_array();
  for (const std::uint64_t extent : tensor.shape) out.number(extent);
  out.end_array();
  out.key("data_offsets").begin_array().number(tensor.begin).number(tensor.end).end_array();
  out.end_object();
}

std::string little_endian(std::uint64_t value) {
  std::string bytes;
  for (std::size_t i = 0; i < kLengthBytes; ++i) {
    bytes.push_back(static_cast<char>(value >> (8 * i) & 0xff));
  }
  return bytes;
}

std::string header_json(const Layout& layout) {
  std::string json;
  json::Writer out(json);
  out.begin_object();
  if (!layout.metadata.empty()) {
    out.key(kMetadata).begin_object();
    for (const auto& [key, text] : layout.metadata) out.member(key, text);
    out.end_object();
  }
  for (const Tensor& tensor : layout.tensors) write_tensor(out, tensor);
  out.end_object();
  json.append((kLengthBytes - json.size() % kLengthBytes) % kLengthBytes, ' ');
  return json;
}

/// Also accepts the shape [1], which the Python client of release 0.2.0 gives to every scalar.
bool is_scalar(const Tensor& tensor) {
  return tensor.shape.empty() || (tensor.shape.size() == 1 && tensor.shape.front() == 1);
}

std::vector<const Tensor*> by_name(const Layout& layout) {
  std::vector<const Tensor*> tensors;
  for (const Tensor& tensor : layout.tensors) tensors.push_back(&tensor);
  std::ranges::sort(tensors, {}, &Tensor::name);
  return tensors;
}

}  // namespace

bool is_averaged(Dtype dtype) { return type_of(dtype).number_bytes > 0; }

std::size_t size_of(Dtype dtype) { return std::max<std::size_t>(type_of(dtype).number_bytes, 1); }

std::string_view to_string(Dtype dtype) { return type_of(dtype).name; }

std::uint64_t Layout::data_bytes() const { return tensors.empty() ? 0 : tensors.back().end; }

std::uint64_t Layout::parameters() const {
  std::uint64_t count = 0;
  for (const Tensor& tensor : tensors) {
    if (tensor.is_combined()) count += tensor.elements();
  }
  return count;
}

Result<std::uint64_t> parse_header_length(std::string_view bytes) {
  if (bytes.size() < kLengthBytes) return fail_header("the file is shorter than eight bytes");
  std::uint64_t length = 0;
  for (std::size_t i = 0; i < kLengthBytes; ++i) {
    length |= static_cast<std::uint64_t>(static_cast<unsigned char>(bytes[i])) << (8 * i);
  }
  if (length > kMaxHeaderBytes) {
    const std::string_view other = other_format(bytes.substr(0, kLengthBytes));
    if (!other.empty()) return fail_header("the file is " + std::string(other));
    // No header is as long as 4 GiB, so these bytes are not a length at all.
    if (length > UINT32_MAX) return fail_header("the file has another format");
    return fail(Code::too_large,
                "the safetensors header is over " + std::to_string(kMaxHeaderBytes) + " bytes");
  }
  return length;
}

Result<Layout> parse_header(std::string_view json) {
  if (json.size() > kMaxHeaderBytes) return fail_header("it is too long");
  if (!json.starts_with('{')) return fail_header("it does not begin with an opening brace");
  json::Document document;
  const Result<json::Value> header = document.parse(json);
  if (!header) return fail_header(header.error().message);

  Layout layout;
  layout.header_bytes = json.size();
  for (const json::Item item : *header) {
    if (item.name == kMetadata) {
      VCP_TRY_ASSIGN(auto metadata, parse_metadata(item.value));
      layout.metadata = std::move(metadata);
      continue;
    }
    VCP_TRY_ASSIGN(Tensor tensor, parse_tensor(item.name, item.value));
    layout.tensors.push_back(std::move(tensor));
  }
  std::ranges::sort(layout.tensors, {}, [](const Tensor& tensor) {
    return std::tie(tensor.begin, tensor.end, tensor.name);  // empty tensors first at equal offsets
  });
  VCP_TRY(check_tiling(layout.tensors));
  return layout;
}

Layout make_layout(std::vector<Tensor> tensors, std::map<std::string, std::string> metadata) {
  std::ranges::sort(tensors, [](const Tensor& a, const Tensor& b) {
    return a.dtype != b.dtype ? a.dtype > b.dtype : a.name < b.name;
  });
  std::uint64_t offset = 0;
  for (Tensor& tensor : tensors) {
    tensor.begin = offset;
    offset += byte_size(tensor.shape, tensor.dtype).value();
    tensor.end = offset;
  }
  Layout layout{.tensors = std::move(tensors), .metadata = std::move(metadata)};
  layout.header_bytes = header_json(layout).size();
  return layout;
}

std::string write_header(const Layout& layout) {
  const std::string json = header_json(layout);
  return little_endian(json.size()) + json;
}

Result<> check_same_tensors(const Layout& expected, const Layout& given) {
  const std::vector<const Tensor*> theirs = by_name(given);
  auto next = theirs.begin();
  for (const Tensor* mine : by_name(expected)) {
    if (next != theirs.end() && (*next)->name < mine->name) break;
    if (next == theirs.end() || (*next)->name != mine->name) {
      if (mine->is_combined()) return fail_tensor(mine->name, "is missing");
      continue;
    }
    const Tensor& other = **next++;
    if (mine->dtype != other.dtype) {
      return fail_tensor(mine->name, "has the dtype " + std::string(to_string(other.dtype)) +
                                         "; in the model it is " +
                                         std::string(to_string(mine->dtype)));
    }
    if (mine->shape != other.shape && !(is_scalar(*mine) && is_scalar(other))) {
      return fail_tensor(mine->name, "has the shape " + describe(other.shape) +
                                         "; in the model it is " + describe(mine->shape));
    }
  }
  if (next != theirs.end()) return fail_tensor((*next)->name, "is not in the model");
  return {};
}

}  // namespace vcp::fl
