// SPDX-License-Identifier: AGPL-3.0-or-later
#include <boost/json/serialize.hpp>

#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/search_view.hpp"

namespace kadenza::interface {

ExitCode run_search(const CommandLine& line, Console& console, const middleware::TokenStore& tokens) {
  constexpr unsigned kOthersMax = 10;  // albums, artists
  std::string query;
  for (const std::string& word : line.search_options.words) query += (query.empty() ? "" : " ") + word;
  const unsigned limit = line.search_options.limit;

  middleware::SearchAnswer answer;
  std::vector<middleware::SongHit> lyrics;
  const auto ended =
      run_client(line.client, tokens, [&](middleware::Client& client) -> core::Task<core::Result<void>> {
        KADENZA_CO_TRY(answer, co_await client.search(query, limit, std::min(limit, kOthersMax)));
        const bool full = answer.songs.size() >= limit && answer.dropped.empty();
        if (line.client.json || full) co_return core::Result<void>();
        auto sung = co_await client.search_lyrics(query, std::min(limit, kOthersMax));
        if (sung) lyrics = std::move(sung->songs);
        co_return core::Result<void>();
      });
  if (!ended) return failed(console, ended.error(), line.client.json);
  if (line.client.json) {
    console.out << boost::json::serialize(answer.json) << '\n';
  } else {
    print_search(console, answer, std::move(lyrics));
    if (line.search_options.nodes) print_search_nodes(console, answer);
  }
  return ExitCode::kOk;
}

}  // namespace kadenza::interface
