// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listening/commands.hpp"

#include <algorithm>
#include <string_view>

#include "core/message.hpp"
#include "services/listeners/fields.hpp"
#include "services/listening/queue_editor.hpp"

namespace kadenza::services::listening {
namespace {

using core::Errc;
using core::Result;
using Action = core::SessionCommand::Action;
using Place = core::SessionCommand::Place;

constexpr int kRememberedCommands = 64;

class CommandRun {
 public:
  CommandRun(const core::SessionCommand& command, const CommandContext& context, Document& document,
             const NextStamp& next)
      : command_(command), context_(context), document_(document), next_(next) {}

  Result<void> run() {
    KADENZA_TRY_VOID(state_.check_access(context_.who, context_.host, open_));
    KADENZA_TRY(const bool retried, is_retry());
    if (retried) return {};
    if (!account_.empty()) KADENZA_TRY_VOID(check_guest());
    // This command would renew an opening that has lapsed.
    if (!open_ && state_.opening.id() != 0) close();
    if (state_.release.hides_list() && command_.action != Action::kRelease) settle_release();
    KADENZA_TRY_VOID(apply());
    // Without a record, every command would count as sound.
    if (command_.action == Action::kOpen || (open_ && (context_.sounds || !state_.sounded)))
      record_sound(document_, context_.now, next_);

    auto commands = state_.commands;
    if (commands.ids_size() >= kRememberedCommands) commands.mutable_ids()->erase(commands.ids().begin());
    commands.add_ids(command_.id);
    commands.set_time(listeners::milliseconds_of(context_.now));
    put("commands", commands);
    return {};
  }

 private:
  /// A concurrent command can overwrite the list of ids, so entries count as evidence too.
  Result<bool> is_retry() const {
    if (std::ranges::count(state_.commands.ids(), command_.id) > 0) return true;
    for (const auto& entry : context_.entries) {
      if (!state_.items.contains(entry.id)) continue;
      if (std::ranges::find(state_.entries, entry.id, &core::SessionEntry::id)->song == entry.song)
        return true;
      return core::fail(Errc::kConflict,
                        "The queue already has an entry with this id. Use a random id, or none.");
    }
    return false;
  }

  Result<void> check_guest() const {
    const auto action = command_.action;
    if (action == Action::kOutput || action == Action::kLeave) return {};
    if (action == Action::kOpen || action == Action::kRemoveGuest || action == Action::kEnd ||
        action == Action::kAttach || action == Action::kRelease)
      return core::fail(Errc::kForbidden,
                        core::message("listening_host_only", "Only the session's host can do this."));
    if (state_.guest(account_) == nullptr)
      return core::fail(Errc::kForbidden, core::message("listening_not_joined", "Join the session first."));
    if (!state_.opening.add_only() || action == Action::kAdd || action == Action::kVolume) return {};
    if (action == Action::kSleep) return {};
    if (action == Action::kRemove && removes_own_entries()) return {};
    return core::fail(Errc::kForbidden,
                      core::message("listening_add_only",
                                    "Guests can only add songs to this session. Its host can change that."));
  }

  bool removes_own_entries() const {
    std::set<core::EntryId> own;
    for (const auto& entry : queue_.upcoming()) {
      if (entry.added_by == context_.who.login()) own.insert(entry.id);
    }
    return std::ranges::all_of(command_.entries,
                               [&](auto id) { return own.contains(id) || !state_.items.contains(id); });
  }

  Result<void> apply() {
    switch (command_.action) {
      case Action::kLoad:
        return load();
      case Action::kSet:
        set();
        break;
      case Action::kAdd:
        return add();
      case Action::kRemove:
        queue_.remove(command_.entries);
        break;
      case Action::kMove:
        return queue_.move(command_.entry, command_.before);
      case Action::kShuffle:
        queue_.shuffle(command_.id);
        break;
      case Action::kPlay:
      case Action::kPause:
        queue_.set_paused(command_, command_.action == Action::kPause);
        break;
      case Action::kSeek:
        queue_.seek(command_);
        break;
      case Action::kSkip:
        return queue_.skip(command_);
      case Action::kRepeat:
        queue_.set_repeat(command_.repeat.value_or(core::Repeat::kOff));
        break;
      case Action::kOutput:
        return choose_output();
      case Action::kVolume:
        set_volume();
        break;
      case Action::kLeave:
        drop_participant(account_);
        if (!account_.empty()) queue_.remove_added_by(context_.who.login());
        break;
      case Action::kOpen:
        open();
        break;
      case Action::kRemoveGuest:
        return remove_guest();
      case Action::kEnd:
        close();
        break;
      case Action::kAttach:
        return attach();
      case Action::kRelease:
        release();
        break;
      case Action::kArrange:
        queue_.arrange(command_);
        set_unshuffled(state_.anchor.list());
        break;
      case Action::kSleep:
        set_sleep();
        break;
    }
    return {};
  }

  Result<void> load() {
    // A device's own queue has its own Up next, and what the session still has is from an earlier time.
    queue_.load(command_, context_.entries, open_ || command_.device.empty());
    set_unshuffled(command_.id);
    if (command_.device.empty()) return {};
    if (account_.empty()) drop("attach");
    return choose_output();
  }

  void set() {
    queue_.set(context_.entries);
    stored::AppList app;
    app.set_list(state_.anchor.list());
    put("app", app);
    drop("unshuffled");
  }

  void set_unshuffled(std::uint64_t list) {
    if (!command_.unshuffled) return drop("unshuffled");
    stored::Unshuffled order;
    order.set_list(list);
    order.mutable_entries()->Add(command_.unshuffled->begin(), command_.unshuffled->end());
    put("unshuffled", order);
  }

  void set_sleep() {
    stored::Sleep sleep;
    sleep.set_time(listeners::milliseconds_of(command_.sleep.at));
    sleep.set_after_song(command_.sleep.after_song);
    put("sleep/" + account_, sleep);
  }

  Result<void> add() {
    const bool waits_in_line =
        !account_.empty() && state_.opening.add_only() && command_.place == Place::kNext;
    return queue_.add(context_.entries, waits_in_line ? Place::kUpNext : command_.place, open_);
  }

  Result<void> choose_output() {
    const bool joins = !account_.empty() && state_.guest(account_) == nullptr;
    if (joins && state_.guests.size() + 1 >= core::kSessionParticipantsMax) {
      const auto absent = std::ranges::find_if(
          state_.guests, [&](const auto& guest) { return !context_.online.contains(guest.account); });
      if (absent == state_.guests.end()) {
        return core::fail(
            Errc::kTooLarge,
            core::message("listening_full",
                          "A session has at most {} participants. Try again when somebody has left.",
                          core::kSessionParticipantsMax));
      }
      drop_participant(absent->account);
    }
    stored::Output output;
    output.set_opening(state_.opening.id());
    output.set_device(command_.device);
    output.set_chosen_by(command_.id);
    put("output/" + account_, output);
    return {};
  }

  void set_volume() {
    stored::Volume volume;
    volume.set_chosen_by(account_.empty() ? state_.host.chosen_by : state_.guest(account_)->chosen_by);
    volume.set_percent(command_.volume);
    put("volume/" + account_, volume);
  }

  void open() {
    stored::Opening opening;
    opening.set_id(open_ ? state_.opening.id() : command_.id);
    opening.set_host(context_.host.key());
    opening.set_add_only(command_.add_only);
    put("opening", opening);
  }

  Result<void> remove_guest() {
    if (!open_) return session_not_open();
    if (context_.target.key() == context_.host.key())
      return core::fail(Errc::kInvalidArgument, "The host cannot be removed. End the session instead.");
    document_.fields.put("removed/" + context_.target.key(), std::to_string(state_.opening.id()), next_());
    drop_participant(context_.target.key());
    queue_.remove_added_by(context_.target.login());
    return {};
  }

  void close() {
    listeners::remove_field(document_, "opening", next_);
    for (const auto& guest : state_.guests) drop_participant(guest.account);
    for (const auto& account : state_.removed) drop("removed/" + account);
  }

  Result<void> attach() {
    const auto hosts = context_.online.count(context_.host.key());
    if (open_ && is_in_use(context_.online.size() > hosts, hosts > 0, queue_.runs()) &&
        command_.device != state_.host.device) {
      return core::fail(Errc::kConflict,
                        core::message("listening_in_use",
                                      "That device's queue would replace the one of your open session. End "
                                      "the session first."));
    }
    stored::Attach request;
    request.set_id(command_.id);
    request.set_device(command_.device);
    request.set_time(listeners::milliseconds_of(context_.now));
    put("attach", request);
    return {};
  }

  void release() {
    if (open_ || (!state_.host.device.empty() && state_.host.device != command_.device)) return;
    stored::Release release;
    release.set_chosen_by(state_.host.chosen_by);
    release.set_list(state_.anchor.list());
    release.set_hides_list(true);
    put("release", release);
    drop("volume/");
    drop("sleep/");
  }

  /// Makes the outcome of a release permanent, so that this command cannot change it.
  void settle_release() {
    if (state_.queue_hidden) {
      queue_.write_as_read();
      drop("app");
      drop("unshuffled");
    }
    auto settled = state_.release;
    settled.set_hides_list(false);
    put("release", settled);
  }

  void drop_participant(const std::string& account) {
    drop("output/" + account);
    drop("volume/" + account);
    drop("sleep/" + account);
  }
  void drop(std::string_view field) {
    if (document_.fields.find(field) != nullptr) document_.fields.remove(field, next_());
  }
  void put(std::string_view field, const google::protobuf::MessageLite& value) {
    document_.fields.put(field, value.SerializeAsString(), next_());
  }

  const core::SessionCommand& command_;
  const CommandContext& context_;
  Document& document_;
  const NextStamp& next_;
  const SessionState state_ = read_session(document_);
  const bool open_ = state_.is_open(context_.host, context_.now, context_.sounds);
  /// As in the names of fields: empty for the host.
  const std::string account_ = context_.who.key() == context_.host.key() ? "" : context_.who.key();
  QueueEditor queue_{state_, context_.now, document_, next_};
};

}  // namespace

Result<void> apply_command(const core::SessionCommand& command, const CommandContext& context,
                           Document& document, const NextStamp& next) {
  return CommandRun(command, context, document, next).run();
}

}  // namespace kadenza::services::listening
