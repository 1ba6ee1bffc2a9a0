// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/search/synonyms.hpp"

#include <algorithm>
#include <unordered_map>

namespace kadenza::services::search {
namespace {

constexpr std::string_view kSynonymGroups =
    "1 i one uno,2 ii two dos,3 iii three tres,4 iv four cuatro,5 v five cinco,6 vi six seis,"
    "7 vii seven siete,8 viii eight ocho,9 ix nine nueve,10 x ten diez,11 xi eleven once,"
    "12 xii twelve doce,13 xiii,14 xiv,15 xv,16 xvi,17 xvii,18 xviii,19 xix,20 xx,21 xxi,22 xxii,"
    "23 xxiii,24 xxiv,25 xxv,26 xxvi,27 xxvii,28 xxviii,29 xxix,30 xxx,1st first,2nd second,"
    "3rd third,4th fourth,5th fifth,6th sixth,7th seventh,8th eighth,9th ninth,pt part parte,"
    "vol volume volumen,no nr num number numero,op opus,mvt mov movement movimiento,ch chapter,"
    "st saint,st street,mt mount,rd road,dr doctor,mr mister,sr senor,sra senora,jr junior,"
    "bros brothers,vs versus,ft feat featuring";

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    parts.push_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(text.size(), parts.back().size() + 1));
  }
  return parts;
}

auto synonym_table() {
  std::unordered_map<std::string_view, std::vector<std::string>> table;
  for (const auto group : split_at(kSynonymGroups, ',')) {
    const auto words = split_at(group, ' ');
    for (const auto word : words) {
      for (const auto other : words)
        if (other != word) table[word].emplace_back(other);
    }
  }
  return table;
}

}  // namespace

std::vector<std::string> synonyms_of(std::string_view folded) {
  static const auto table = synonym_table();
  const auto found = table.find(folded);
  return found == table.end() ? std::vector<std::string>() : found->second;
}

}  // namespace kadenza::services::search
