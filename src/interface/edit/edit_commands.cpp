// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/edit/edit_commands.hpp"

#include <functional>
#include <memory>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/ids.hpp"
#include "core/json_getters.hpp"
#include "core/lyrics.hpp"
#include "core/percent_encoding.hpp"
#include "interface/client_command.hpp"
#include "interface/command_line.hpp"
#include "interface/edit/tag_options.hpp"
#include "interface/i18n.hpp"
#include "interface/id_prefix.hpp"
#include "interface/node_socket.hpp"
#include "interface/table.hpp"
#include "rules/ingest/tag_rules.hpp"

namespace kadenza::interface {
namespace {

using Verb = boost::beast::http::verb;
using EditAnswer = core::Task<core::Result<boost::json::object>>;

struct EditArguments {
  std::string collection;  ///< "songs" or "albums"
  std::string id, file, encoding, hash;
  bool clear = false, choose = false, remove = false;
  TagOptions tags;

  std::string target(std::string_view suffix = {}) const {
    return fmt::format("/api/v1/{}/{}{}", collection, id, suffix);
  }
};

/// One subcommand: what it checks before connecting, what it sends, and how it shows the answer.
struct EditCommand {
  EditAnswer (*send)(middleware::Client&, const EditArguments&) = nullptr;
  void (*print)(Console&, const EditArguments&, const boost::json::object&) = nullptr;
  core::Result<void> (*check)(const EditArguments&) = nullptr;
};

EditAnswer send_show(middleware::Client& client, const EditArguments& arguments) {
  return client.call(Verb::get, arguments.target());
}

EditAnswer song_with_alternates(middleware::Client& client, const EditArguments& arguments) {
  KADENZA_CO_TRY(auto song, co_await send_show(client, arguments));
  auto alternates = co_await client.call(Verb::get, arguments.target("/alternates"));
  // A removed song has none.
  if (!alternates && alternates.error().code != core::Errc::kNotFound)
    co_return std::unexpected(alternates.error());
  song["alternates"] = list_of(alternates.value_or(boost::json::object()), "items");
  co_return song;
}

EditAnswer send_song_show(middleware::Client& client, const EditArguments& arguments) {
  KADENZA_CO_TRY(auto song, co_await song_with_alternates(client, arguments));
  // A standalone node has no replicas to name, and the tags are worth showing without them.
  const auto found = co_await client.call(Verb::get, arguments.target("/holders"));
  if (!found && found.error().code == core::Errc::kCancelled) co_return std::unexpected(found.error());
  song["holders"] = list_of(found.value_or(boost::json::object()), "holders");
  co_return song;
}

EditAnswer send_alternate(middleware::Client& client, const EditArguments& arguments) {
  KADENZA_CO_TRY(const auto song, co_await song_with_alternates(client, arguments));
  const auto if_none = trf("The song has no alternate {}. See “kadenza song show”.", arguments.hash);
  KADENZA_CO_TRY(const auto hash,
                 expand_prefix(song.at("alternates").as_array(), "hash", arguments.hash, if_none));
  auto target = arguments.target("/alternates/" + core::percent_encoded(hash));
  if (arguments.choose) target += "/choose";
  const auto method = arguments.choose ? Verb::post : Verb::delete_;
  KADENZA_CO_TRY(auto answer, co_await client.call(method, std::move(target)));
  if (arguments.remove) answer["removed"] = hash;
  co_return answer;
}

EditAnswer send_patch(middleware::Client& client, const EditArguments& arguments) {
  return client.call_json(Verb::patch, arguments.target(),
                          arguments.tags.patch().value_or(boost::json::object()));
}

EditAnswer send_removal(middleware::Client& client, const EditArguments& arguments) {
  return client.call(Verb::delete_, arguments.target());
}

EditAnswer send_restore(middleware::Client& client, const EditArguments& arguments) {
  return client.call(Verb::post, arguments.target("/restore"));
}

EditAnswer send_revert(middleware::Client& client, const EditArguments& arguments) {
  return client.call(Verb::post, arguments.target("/revert-audio"));
}

EditAnswer send_cover(middleware::Client& client, const EditArguments& arguments) {
  if (arguments.clear) co_return co_await client.call(Verb::delete_, arguments.target("/cover"));
  KADENZA_CO_TRY(const auto picture, middleware::FileBody::open(arguments.file, {}));
  co_return co_await client.call(Verb::put, arguments.target("/cover"), picture.get());
}

core::Result<std::string> decoded_lyrics(std::string_view bytes, const std::string& encoding) {
  namespace ingest = rules::ingest;
  auto text = ingest::unify_text_file(bytes);
  if (ingest::is_utf8(text)) return text;
  if (!encoding.empty()) return ingest::decode_legacy(text, encoding);
  const auto lines = ingest::legacy_lines(ingest::decode_legacy(text, "ISO-8859-1"));
  ingest::EncodingDetector detector;
  detector.add(lines);
  const auto detected = detector.detect(lines, {}, false);
  if (!detected.candidates.empty())
    return core::fail(core::Errc::kInvalidArgument, ingest::describe_doubt(detected));
  return ingest::decode_legacy(text, detected.name);
}

EditAnswer send_lyrics(middleware::Client& client, const EditArguments& arguments) {
  if (arguments.clear) co_return co_await client.call(Verb::delete_, arguments.target("/lyrics"));
  KADENZA_CO_TRY(const auto file, middleware::FileBody::open(arguments.file, {}));
  if (file->size() > 2 * core::kLyricsBytesMax)  // UTF-16 may shrink to half
    co_return core::fail(core::Errc::kTooLarge,
                         trf("Lyrics may have at most {} KiB.", core::kLyricsBytesMax / 1024));
  std::vector<std::uint8_t> bytes(file->size());
  KADENZA_CO_TRY_VOID(co_await file->read(bytes));
  KADENZA_CO_TRY(auto text, decoded_lyrics(std::string(bytes.begin(), bytes.end()), arguments.encoding));
  middleware::TextBody body(std::move(text));
  co_return co_await client.call(Verb::put, arguments.target("/lyrics"), &body, "text/plain; charset=utf-8");
}

EditAnswer send_audio(middleware::Client& client, const EditArguments& arguments) {
  KADENZA_CO_TRY(const auto file, middleware::FileBody::open(arguments.file, {}));
  middleware::UploadDetails details;
  details.replace = arguments.id;
  KADENZA_CO_TRY(auto answer, co_await client.upload(*file, std::move(details)));
  co_return std::move(answer.song.json);
}

EditAnswer list_removed(middleware::Client& client, const EditArguments& /*arguments*/) {
  boost::json::array songs;
  for (std::string target = "/api/v1/removed?limit=500"; !target.empty();) {
    KADENZA_CO_TRY(const auto page, co_await client.call(Verb::get, target));
    for (const auto& song : core::json_items(page, "items")) songs.push_back(song);
    const auto next = core::json_text(page, "next");
    target = next.empty() ? "" : "/api/v1/removed?limit=500&cursor=" + core::percent_encoded(next);
  }
  boost::json::object list;
  list["songs"] = std::move(songs);
  co_return list;
}

void print_song_rows(Console& console, const boost::json::object& list, std::string_view first_column) {
  Table table({false, true, true, true, false});
  for (const auto& item : core::json_items(list, "songs")) {
    if (!item.is_object()) continue;
    const auto cell = [&item](std::string_view key) {
      const auto number = core::json_number(item.get_object(), key);
      return Cell{number > 0 ? std::to_string(number) : printable(core::json_text(item.get_object(), key))};
    };
    table.add({cell(first_column), cell("title"), cell("artist"), cell("album"), cell("id")});
  }
  table.print(console, 0);
}

void print_item(Console& console, const EditArguments& /*arguments*/, const boost::json::object& item) {
  for (const std::string_view key :
       {"id", "title", "artist", "album", "album_artist", "album_id", "disc", "track", "year", "format"}) {
    const auto number = core::json_number(item, key);
    const auto value = number > 0 ? std::to_string(number) : core::json_text(item, key);
    if (!value.empty()) console.out << fmt::format("{:<14}{}\n", key, printable(value));
  }
  const auto genres = core::json_texts(item, "genres");
  if (!genres.empty())
    console.out << printable(fmt::format("{:<14}{}", "genres", fmt::join(genres, ", "))) << '\n';
  print_song_rows(console, item, "track");
}

void print_song_show(Console& console, const EditArguments& arguments, const boost::json::object& song) {
  print_item(console, arguments, song);
  std::vector<std::string> holders;
  for (const auto& holder : song.at("holders").as_array()) {
    const auto name = text_of(holder, "name");
    holders.push_back(name.empty() ? text_of(holder, "node") : name);
  }
  if (!holders.empty()) console.out << fmt::format("{:<14}{}\n", "stored_on", fmt::join(holders, ", "));
  const auto& alternates = song.at("alternates").as_array();
  const auto hash_length = unique_prefix_length(alternates, "hash");
  Table table(std::vector<bool>(6, false));
  for (const auto& alternate : alternates) {
    if (!alternate.is_object()) continue;
    const auto seconds = core::json_number(alternate.get_object(), "duration_ms") / 1000;
    const auto size = core::json_number(alternate.get_object(), "size");
    table.add({{fitted("alternate", 14 - Table::kGap)},
               {text_of(alternate, "hash").substr(0, hash_length)},
               {text_of(alternate, "format")},
               {seconds > 0 ? format_duration(seconds) : ""},
               {format_bytes(static_cast<double>(size))},
               {text_of(alternate, "owner")}});
  }
  table.print(console, 0);
}

void print_alternate_change(Console& console, const EditArguments& arguments,
                            const boost::json::object& /*answer*/) {
  console.out << (arguments.choose
                      ? tr("The song now plays this file. Its previous audio is an alternate.")
                      : tr("The alternate is in the trash, where an admin can restore it for 30 days."))
              << '\n';
}

void print_removal(Console& console, const EditArguments& arguments, const boost::json::object& /*answer*/) {
  const std::string_view noun = arguments.collection == "songs" ? "song" : "album";
  console.out << trf("Removed. To undo this within 30 days: {}",
                     fmt::format("kadenza {} restore {}", noun, arguments.id))
              << '\n';
}

void print_removed(Console& console, const EditArguments& /*arguments*/, const boost::json::object& list) {
  if (core::json_items(list, "songs").empty()) console.out << tr("No song was removed.") << '\n';
  print_song_rows(console, list, "removed");
}

core::Result<void> check_patch(const EditArguments& arguments) {
  KADENZA_TRY_VOID(arguments.tags.patch());
  return {};
}

core::Result<void> check_attachment(const EditArguments& arguments) {
  if (arguments.clear != arguments.file.empty())
    return core::fail(core::Errc::kInvalidArgument, tr("Give either a file or --clear."));
  return arguments.encoding.empty() ? core::Result<void>()
                                    : rules::ingest::check_encoding(arguments.encoding);
}

core::Result<void> check_alternate(const EditArguments& arguments) {
  if (arguments.choose == arguments.remove)
    return core::fail(core::Errc::kInvalidArgument, tr("Give either --choose or --remove."));
  return check_id_prefix(arguments.hash);
}

ExitCode run_edit(const CommandLine& line, Console& console, const EditCommand& command,
                  const EditArguments& arguments) {
  const bool json = line.client.json;
  if (command.send != list_removed && !core::SongId::parse(arguments.id)) {
    return misused(
        console,
        {core::Errc::kInvalidArgument, tr("An id has 52 letters and digits; kadenza search shows it.")},
        json);
  }
  if (command.check != nullptr) {
    if (const auto checked = command.check(arguments); !checked)
      return misused(console, checked.error(), json);
  }
  boost::json::object answer;
  const auto ended = run_writing_client(line.client, console,
                                        [&](middleware::Client& client) -> core::Task<core::Result<void>> {
                                          // A removal needs no quorum, so neither may undoing it.
                                          client.nodes().accept_unreplicated();
                                          KADENZA_CO_TRY(answer, co_await command.send(client, arguments));
                                          co_return core::Result<void>();
                                        });
  if (!ended) return failed(console, ended.error(), json);
  if (!json) {
    command.print(console, arguments, answer);
  } else {
    if (command.send == send_removal) answer["removed"] = arguments.id;
    console.out << boost::json::serialize(answer) << '\n';
  }
  return ExitCode::kOk;
}

/// Declares the subcommands of `song` or `album`.
class EditGroup {
 public:
  EditGroup(CommandLine& line, const char* name, const char* help, const char* examples)
      : line_(line), group_(*line.app.add_subcommand(name, help)) {
    group_.require_subcommand(1);
    group_.footer(examples);
    arguments->collection = fmt::format("{}s", name);
  }

  CLI::App& add(const char* name, const char* help, EditCommand command) {
    CLI::App& subcommand = *group_.add_subcommand(name, help);
    if (command.send != list_removed)
      subcommand.add_option("ID", arguments->id, tr("Its id, as kadenza search shows it"))->required();
    line_.add_client_options(subcommand);
    line_.on_run(subcommand, [&line = line_, command, kept = arguments](Console& console) {
      return run_edit(line, console, command, *kept);
    });
    return subcommand;
  }

  CLI::App& add_attachment(const char* name, const char* help, EditCommand command, const char* file_help) {
    CLI::App& subcommand = add(name, help, command);
    subcommand.add_option("FILE", arguments->file, file_help);
    subcommand.add_flag("--clear", arguments->clear, tr("Remove it instead"));
    return subcommand;
  }

  void add_common(bool of_album) {
    arguments->tags.declare(
        add("edit", tr("Change tags; an empty value clears one"), {send_patch, print_item, check_patch}),
        of_album);
    add_attachment("cover", tr("Set the cover"), {send_cover, print_item, check_attachment},
                   tr("A JPEG, PNG, GIF, BMP or WebP picture"));
    add("remove", tr("Remove from the library; can be undone for 30 days"), {send_removal, print_removal});
    add("restore", tr("Undo a removal"), {send_restore, print_item});
  }

  const std::shared_ptr<EditArguments> arguments = std::make_shared<EditArguments>();

 private:
  CommandLine& line_;
  CLI::App& group_;
};

}  // namespace

void add_edit_commands(CommandLine& line) {
  EditGroup song(line, "song", tr("Correct, remove or restore a song"),
                 tr("Admins may change any song, uploaders their own.\n"
                    "Examples:\n"
                    "  kadenza song edit ID --title \"Blue in Green\" --track 3\n"
                    "  kadenza song replace ID better-rip.flac\n"
                    "  kadenza song removed"));
  song.add("show", tr("Show the tags, the alternates and the nodes that store it"),
           {send_song_show, print_song_show});
  song.add_common(false);
  song.add_attachment("lyrics", tr("Set the lyrics"), {send_lyrics, print_item, check_attachment},
                      tr("An LRC or plain text file"))
      .add_option("--encoding", song.arguments->encoding, tr("Encoding of the file, such as windows-1251"))
      ->type_name(tr("TEXT"));
  song.add("replace", tr("Replace the audio; the id and tags stay"), {send_audio, print_item})
      .add_option("FILE", song.arguments->file, tr("The new audio file"))
      ->required();
  song.add("revert", tr("Undo the last replacement of the audio"), {send_revert, print_item});
  auto& alternate = song.add("alternate", tr("Choose or remove other audio that the song keeps"),
                             {send_alternate, print_alternate_change, check_alternate});
  alternate
      .add_option("HASH", song.arguments->hash, tr("The alternate's hash, as kadenza song show lists it"))
      ->required();
  alternate.add_flag("--choose", song.arguments->choose, tr("Make it the song's audio"));
  alternate.add_flag("--remove", song.arguments->remove, tr("Move it to the trash"));
  song.add("removed", tr("List the removed songs"), {list_removed, print_removed});

  EditGroup album(line, "album", tr("Correct, remove or restore all songs of an album"),
                  tr("Admins may change any album, uploaders those with only their own songs.\n"
                     "Examples:\n"
                     "  kadenza album edit ID --year 1959 --genre Jazz\n"
                     "  kadenza album cover ID front.jpg"));
  album.add("show", tr("Show the tags"), {send_show, print_item});
  album.add_common(true);
}

}  // namespace kadenza::interface
