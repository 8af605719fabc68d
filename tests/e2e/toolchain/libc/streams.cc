// SPDX-License-Identifier: Apache-2.0
// Numbers and dates in C++'s streams.
#include <iomanip>
#include <sstream>

#include "cases.h"

template <typename Number>
static void read_and_write(std::istream& in, std::ostream& out) {
  Number value = 7;
  in.clear();
  in.seekg(0) >> value;
  out << std::setw(12) << value << ' ' << in.fail() << in.eof() << ' ' << in.rdbuf()->in_avail()
      << "; ";
}

TOPIC(cxx_numbers) {
  using std::ios;
  char text[200] = "";
  show(add(add_number(text), "; 1;,2"));
  std::istringstream in(text);
  std::ostringstream out;
  in >> std::setbase(between(0, 2) ? 10 : 8 * between(0, 2));
  out.precision(between(0, 20));
  for (const auto flag :
       {ios::scientific, ios::fixed, ios::showpoint, ios::showpos, ios::uppercase, ios::internal}) {
    if (!between(0, 3)) out.setf(flag);
  }
  read_and_write<int>(in, out);
  read_and_write<unsigned long>(in, out);
  read_and_write<float>(in, out);
  read_and_write<double>(in, out);
  read_and_write<long double>(in, out);
  try {
    out << std::to_string(std::stod(text)) << ' ' << std::stoi(text);
  } catch (const std::exception& error) {
    out << error.what();
  }
  show(out.str().c_str());
}

TOPIC(cxx_dates) {
  char format[64] = "%Y";
  const time_t moment = between(0, 4e9);
  show(add_some(format, 3, "-%m-%d; %j; %b; %A; %T; %I %p; %x; %X; %c; %r; %e"));
  std::stringstream stream;
  std::tm date{};
  stream << std::put_time(gmtime(&moment), format);
  stream >> std::get_time(&date, format);
  printf("%s %d %ld", stream.str().c_str(), stream.fail(), timegm(&date));
}

TOPIC(cxx_separators) {
  using Classes = std::ctype<char>;
  char text[200] = "";
  Classes::mask table[Classes::table_size];
  memcpy(table, Classes::classic_table(), sizeof table);
  table[','] |= Classes::space;
  std::istringstream in(add_some(text, 9, "a;1;,; ;\n;\t"));
  in.imbue(std::locale(in.getloc(), new Classes(table)));
  for (std::string word; in >> word;) show(word.c_str());
  const char c = between(0, 255);
  for (const auto kind : {Classes::alnum, Classes::alpha, Classes::blank, Classes::cntrl,
                          Classes::digit, Classes::graph, Classes::lower, Classes::print,
                          Classes::punct, Classes::space, Classes::upper, Classes::xdigit}) {
    printf("%d", std::use_facet<Classes>(std::locale::classic()).is(kind, c));
  }
}
