// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/session_document.hpp"

#include <algorithm>
#include <string_view>

#include "core/message.hpp"
#include "services/listeners/fields.hpp"
#include "services/listening/fingerprint.hpp"

namespace kadenza::services::listening {
namespace {

using std::chrono::milliseconds;

template <class Message>
Message field_or_default(const Document& document, std::string_view name) {
  return listeners::parsed<Message>(document, name).value_or(Message());
}

core::Participant read_participant(const Document& document, const std::string& account) {
  const auto output = field_or_default<stored::Output>(document, "output/" + account);
  core::Participant participant{
      .account = account, .device = output.device(), .chosen_by = output.chosen_by()};
  const auto volume = listeners::parsed<stored::Volume>(document, "volume/" + account);
  if (volume && volume->chosen_by() == output.chosen_by()) participant.volume = volume->percent();
  const auto sleep = field_or_default<stored::Sleep>(document, "sleep/" + account);
  participant.sleep = {listeners::time_of(sleep.time()), sleep.after_song()};
  return participant;
}

void read_release(const Document& document, SessionState& state) {
  state.release = field_or_default<stored::Release>(document, "release");
  if (state.release.chosen_by() != state.host.chosen_by) return;
  state.host.device.clear();
  state.queue_hidden =
      state.release.hides_list() && state.release.list() == state.anchor.list() && state.opening.id() == 0;
  if (!state.queue_hidden) return;
  state.anchor.Clear();
  state.anchor.set_list(state.release.list());
  state.queue_version = Fingerprint().value();
}

void read_queue(const Document& document, SessionState& state) {
  const auto later = listeners::parsed<stored::Timeline>(document, timeline_field(state.anchor.list()));
  if (later && later->list() == state.anchor.list()) state.anchor = *later;
  const auto app = listeners::parsed<stored::AppList>(document, "app");
  state.from_app = app && app->list() == state.anchor.list();

  Fingerprint version;
  stored::Entry entry;
  for (const auto& item : document.items.in_order()) {
    if (!entry.ParseFromString(*item.value) || (entry.list() != state.anchor.list() && !entry.up_next()))
      continue;
    const auto song = listeners::id_from<core::SongId>(entry.song());
    if (!song || entry.duration_ms() == 0) continue;
    const bool is_duplicate = state.items.contains(entry.id());
    state.items.emplace(entry.id(), item.id);
    if (is_duplicate) continue;
    state.entries.push_back(
        {entry.id(), *song, milliseconds(entry.duration_ms()), entry.added_by(), entry.up_next()});
    version.add(*item.value);
  }
  const auto order = listeners::parsed<stored::Unshuffled>(document, "unshuffled");
  if (order && order->list() == state.anchor.list()) {
    state.unshuffled.emplace(order->entries().begin(), order->entries().end());
    version.add(order->SerializeAsString(), true);
  }
  state.queue_version = version.value();
}

void read_guests(const Document& document, SessionState& state) {
  for (const auto& [name, field] : document.fields.entries()) {
    if (!field.value || !name.starts_with("removed/") || *field.value != std::to_string(state.opening.id()))
      continue;
    state.removed.insert(name.substr(name.find('/') + 1));
  }
  for (const auto& [name, field] : document.fields.entries()) {
    if (!field.value || !name.starts_with("output/")) continue;
    const auto account = name.substr(name.find('/') + 1);
    if (account.empty() || state.removed.contains(account)) continue;
    if (field_or_default<stored::Output>(document, name).opening() == state.opening.id())
      state.guests.push_back(read_participant(document, account));
  }
}

/// Earlier releases stored an opening without a record, so one from before the opening does not count.
std::optional<core::WallTime> read_sounded(const Document& document) {
  const auto* time = document.fields.find("sounded");
  if (time == nullptr || document.fields.find("opening") == nullptr) return std::nullopt;
  const auto& fields = document.fields.entries();
  if (fields.at("sounded").stamp < fields.at("opening").stamp) return std::nullopt;
  return listeners::time_from(*time);
}

}  // namespace

bool SessionState::is_open(const core::Principal& owner, core::WallTime now, bool sounds) const {
  const auto last_command = listeners::time_of(commands.time());
  return opening.host() == owner.key() && now - kOpenAfterLastCommand < last_command &&
         (sounds || now - kOpenAfterLastSound < sounded.value_or(last_command));
}

bool SessionState::needs_sound_record(core::WallTime now) const {
  // A time in the future came from a wrong clock.
  return !sounded || *sounded <= now - kSoundRecordInterval || *sounded >= now + kSoundRecordInterval;
}

void record_sound(Document& document, core::WallTime now, const NextStamp& next) {
  document.fields.put("sounded", listeners::raw(now), next());
}

const core::Participant* SessionState::guest(const std::string& account) const {
  const auto found = std::ranges::find(guests, account, &core::Participant::account);
  return found == guests.end() ? nullptr : &*found;
}

core::Result<void> SessionState::check_access(const core::Principal& who, const core::Principal& owner,
                                              bool open) const {
  if (who.key() == owner.key()) return {};
  if (!open) return session_not_open();
  if (!removed.contains(who.key())) return {};
  return core::fail(
      core::Errc::kForbidden,
      core::message("listening_removed",
                    "The host has removed you from this session. You can join their next one."));
}

std::unexpected<core::Error> session_not_open() {
  return core::fail(core::Errc::kNotFound,
                    core::message("listening_not_open",
                                  "This session is not open. Ask its host to choose Listen together."));
}

std::string session_document(const core::Principal& host) {
  return listeners::user_document("session", host);
}

std::string timeline_field(std::uint64_t list) {
  constexpr unsigned kTimelineFields = 31;
  return "timeline/" + std::to_string(list % kTimelineFields);
}

SessionState read_session(const Document& document) {
  SessionState state;
  state.anchor = field_or_default<stored::Timeline>(document, "list");
  state.opening = field_or_default<stored::Opening>(document, "opening");
  state.sounded = read_sounded(document);
  state.host = read_participant(document, "");
  read_release(document, state);
  if (!state.queue_hidden) read_queue(document, state);
  read_guests(document, state);
  state.attach = field_or_default<stored::Attach>(document, "attach");
  state.commands = field_or_default<stored::Commands>(document, "commands");
  state.revision = document.newest().time;
  return state;
}

core::Timeline resolve(const stored::Timeline& anchor, std::span<const core::SessionEntry> entries,
                       core::WallTime now) {
  core::Timeline timeline;
  timeline.index = std::min<std::size_t>(anchor.index(), entries.size());
  if (const auto found = std::ranges::find(entries, anchor.entry(), &core::SessionEntry::id);
      found != entries.end()) {
    timeline.index = static_cast<std::size_t>(found - entries.begin());
    timeline.position = milliseconds(anchor.position_ms());
  }
  timeline.time = listeners::time_of(std::max<std::int64_t>(anchor.time(), 0));
  // A start in the future came from a cut-off node with a wrong clock. As a pause, Play corrects it.
  timeline.paused = !anchor.playing() || timeline.time > now + kClockErrorMax;
  if (anchor.repeat() <= static_cast<unsigned>(core::Repeat::kOne))
    timeline.repeat = static_cast<core::Repeat>(anchor.repeat());
  return timeline;
}

core::Timeline advance(core::Timeline timeline, std::span<const core::SessionEntry> entries,
                       core::WallTime time) {
  if (!timeline.paused) timeline.position += std::max(time - timeline.time, milliseconds(0));
  timeline.time = time;
  if (timeline.index < entries.size() && timeline.repeat == core::Repeat::kOne) {
    timeline.position %= entries[timeline.index].duration;
  } else if (timeline.index < entries.size() && timeline.repeat == core::Repeat::kAll) {
    milliseconds total{0};
    for (const auto& entry : entries) total += entry.duration;
    timeline.position %= total;
  }
  while (timeline.index < entries.size() && timeline.position >= entries[timeline.index].duration) {
    timeline.position -= entries[timeline.index++].duration;
    if (timeline.repeat == core::Repeat::kAll) timeline.index %= entries.size();
  }
  if (timeline.index >= entries.size()) timeline.position = {};
  return timeline;
}

}  // namespace kadenza::services::listening
