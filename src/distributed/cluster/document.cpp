// SPDX-License-Identifier: AGPL-3.0-or-later
#include "distributed/cluster/document.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "core/features.hpp"
#include "core/replace_file.hpp"
#include "core/sha256.hpp"
#include "distributed/cluster/account_entries.hpp"
#include "services/accounts/session_journal.hpp"

namespace kadenza::distributed::cluster {

using core::Errc;
using core::Result;

namespace {

std::string web_authority_key(const core::NodeId& issuer) {
  return "web-authority/" + issuer.text();
}

std::string note_key(const core::NodeId& id, MemberNote note) {
  constexpr std::array kPrefixes{"quorums-applied/", "quorums-repaired/", "absent/", "site/", "metadata/"};
  return kPrefixes.at(static_cast<std::size_t>(note)) + id.text();
}

/// The note lists milliseconds, separated by spaces. Earlier releases stored it empty.
std::vector<core::WallTime> read_absences(const crdt::LwwMap& settings, const core::NodeId& id) {
  std::vector<core::WallTime> absences;
  const auto entry = settings.entries().find(note_key(id, MemberNote::kAbsence));
  if (entry == settings.entries().end() || !entry->second.value) return absences;
  std::istringstream note(*entry->second.value);
  constexpr std::int64_t kFarFuture = std::int64_t{1} << 48;  // so that no difference overflows
  for (std::int64_t milliseconds = 0; absences.size() < Member::kAbsencesMax && note >> milliseconds;) {
    if (milliseconds >= 0 && milliseconds <= kFarFuture)
      absences.emplace_back(std::chrono::milliseconds(milliseconds));
  }
  if (absences.empty()) absences.push_back(entry->second.stamp.wall());
  return absences;
}

void read_notes(const crdt::LwwMap& settings, Member& member) {
  if (const auto* applied = settings.find(note_key(member.id, MemberNote::kAppliedChange)))
    member.applied_change = *applied;
  if (const auto* repaired = settings.find(note_key(member.id, MemberNote::kRepairedChange)))
    member.repaired_change = *repaired;
  if (const auto* site = settings.find(note_key(member.id, MemberNote::kSite))) member.site_record = *site;
  if (const auto* fetches = settings.find(note_key(member.id, MemberNote::kMetadata)))
    member.fetches_metadata = !fetches->empty();
  member.absences = read_absences(settings, member.id);
}

std::string address_key(const core::NodeId& member) {
  return "address/" + member.text();
}

std::unexpected<core::Error> full() {
  return core::fail(
      Errc::kNoSpace,
      core::message(
          "cluster_document_full",
          "The cluster document is full ({} bytes). Remove users or app passwords that are not needed.",
          kDocumentBytesMax));
}

/// Every node uses the same stamp, so nodes that are upgraded together still have equal documents.
void raise_to_own_level(ClusterState& state) {
  if (state.feature_level() >= core::kFeatureLevel) return;
  ClusterState raised = state;
  raised.raise_feature_level(core::kFeatureLevel, {.time = 1, .writer = 1});
  if (raised.fits(raised.encode())) state = std::move(raised);
}

}  // namespace

std::size_t View::active_members(const core::NodeId& self) const {
  const auto counts = [&](const Member& member) { return member.id != self && member.stores(); };
  const Member* own = find(self);
  const std::size_t itself = own != nullptr && own->record.no_replicas ? 0 : 1;
  return itself + static_cast<std::size_t>(std::ranges::count_if(members, counts));
}

const Member* View::find(const core::NodeId& id) const {
  const auto found = std::ranges::lower_bound(members, id, {}, &Member::id);
  return found != members.end() && found->id == id ? &*found : nullptr;
}

ClusterDocument::ClusterDocument(Options options, ClusterState state)
    : options_(std::move(options)), state_(std::move(state)) {
  state_.prune(options_.clock->wall_now());
  view_ = arranged();
}

Result<std::unique_ptr<ClusterDocument>> ClusterDocument::create(Options options, core::Digest cluster,
                                                                 const Settings& settings) {
  KADENZA_TRY_VOID(settings.check());
  ClusterState state;
  state.cluster = cluster;
  state.partition_bits = settings.partition_bits;
  std::unique_ptr<ClusterDocument> document(new ClusterDocument(std::move(options), std::move(state)));
  const Write write = [&](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    delta.set_quorums(settings, stamp);
    delta.raise_feature_level(core::kFeatureLevel, stamp);
    return {};
  };
  KADENZA_TRY_VOID(document->write(write));
  return document;
}

Result<std::unique_ptr<ClusterDocument>> ClusterDocument::open(Options options, std::string_view bytes) {
  KADENZA_TRY(ClusterState state, ClusterState::decode(bytes));
  if (state.feature_level() > core::kFeatureLevel) {
    return core::fail(Errc::kConflict, core::message("feature_level_unsupported",
                                                     "The cluster uses feature level {}, and this node "
                                                     "supports only level {}. Upgrade Kadenza on this node.",
                                                     state.feature_level(), core::kFeatureLevel));
  }
  raise_to_own_level(state);  // not by write(), which a full disk would undo
  std::unique_ptr<ClusterDocument> document(new ClusterDocument(std::move(options), std::move(state)));
  // A node on a full disk must still start; the file and its journal stay as they were.
  if (auto saved = document->save(); !saved && saved.error().code != Errc::kNoSpace)
    return std::unexpected(std::move(saved).error());
  return document;
}

std::shared_ptr<const View> ClusterDocument::view() const {
  const std::shared_lock lock(showing_);
  return view_;
}

void ClusterDocument::show(std::shared_ptr<const View> next) {
  const std::unique_lock lock(showing_);
  view_.swap(next);
}

std::shared_ptr<const View> ClusterDocument::arranged() const {
  auto view = std::make_shared<View>();
  view->state = state_;
  view->bytes = state_.encode();
  view->digest = core::sha256(view->bytes);
  view->settings = state_.agreed_settings();
  view->quorum_change = state_.quorum_change();
  view->feature_level = state_.feature_level();
  view->newest = state_.newest();
  for (const auto& [key, entry] : state_.members.entries()) {
    const auto id = *id_of<core::NodeId>(key);
    const std::string* authority = state_.authorities.find(key);
    const std::string* web = state_.settings.find(web_authority_key(id));
    view->members.push_back({id, *MemberRecord::decode(*entry.value), authority ? *authority : "",
                             web ? id_of<core::Digest>(*web) : std::nullopt});
    read_notes(state_.settings, view->members.back());
    if (const auto* address = state_.settings.find(address_key(id)))
      view->members.back().address_record = *address;
    view->member_ids.insert(id);
  }
  for (const auto& [key, stamp] : state_.members.removals()) view->removed.insert(*id_of<core::NodeId>(key));
  for (const auto& [name, entry] : state_.users.entries()) {
    view->users[name] = {name, *entry.value, state_.role_of(name), entry.stamp};
  }
  view->renamed = renamed_accounts(state_.users);
  auto removed = removed_issuers(state_);
  removed.erase(crdt::writer_of(options_.self));  // a removed node still plays for its own listeners
  for (const auto& [key, entry] : state_.sessions.entries()) {
    const auto session = *SessionRecord::decode(*entry.value);
    const auto user = view->users.find(session.user);
    if (user == view->users.end() || user->second.password != session.password) continue;
    if (removed.contains(issuer_of(session, entry.stamp))) continue;
    view->sessions[*id_of<core::Digest>(key)] = {session.user, session.expires};
  }
  return view;
}

Result<void> ClusterDocument::save_locked(const View& view) {
  if (saved_ == view.digest) return {};
  KADENZA_TRY_VOID(options_.save(view.bytes));
  saved_ = view.digest;
  return {};
}

/// Spares saving `next` when it differs from the saved document only by the sessions in `delta`.
void ClusterDocument::journal_locked(const ClusterState& delta, const View& next) {
  const auto shown = view();
  if (!options_.append || saved_ != shown->digest) return;
  ClusterState sessions = delta.nothing();
  sessions.sessions = delta.sessions;
  ClusterState rest = next.state;
  rest.sessions = shown->state.sessions;
  if (rest == shown->state && options_.append(sessions.encode())) saved_ = next.digest;
}

crdt::Stamp ClusterDocument::next_stamp(core::WallTime now) const {
  return crdt::next_stamp(now, crdt::writer_of(options_.self), view()->newest);
}

Result<void> ClusterDocument::write(const Write& write) {
  const std::lock_guard lock(writing_);
  const core::WallTime now = options_.clock->wall_now();
  ClusterState delta = state_.nothing();
  KADENZA_TRY_VOID(write(state_, next_stamp(now), delta));
  if (delta == state_.nothing()) return {};
  KADENZA_TRY_VOID(delta.check_entries());
  delta.supersede(state_);
  ClusterState before = state_;
  KADENZA_TRY_VOID(state_.merge(delta));
  state_.prune(now);
  auto next = arranged();
  const std::lock_guard saving(saving_);  // until it is shown: save() must not put an older one in its place
  const bool fits = state_.fits(next->bytes);
  if (fits) journal_locked(delta, *next);
  auto kept = fits ? save_locked(*next) : core::Result<void>(full());
  if (!kept) {
    state_ = std::move(before);
    return kept;
  }
  if (delta_) {
    (void)delta_->merge(delta);
  } else {
    delta_ = std::move(delta);
  }
  show(std::move(next));
  return {};
}

std::optional<std::string> ClusterDocument::take_delta() {
  const std::lock_guard lock(writing_);
  const auto delta = std::exchange(delta_, std::nullopt);
  return delta ? std::optional(delta->encode()) : std::nullopt;
}

Result<bool> ClusterDocument::merge(std::string_view bytes) {
  KADENZA_TRY(ClusterState other, ClusterState::decode(bytes));
  const std::lock_guard lock(writing_);
  const core::WallTime now = options_.clock->wall_now();
  other.drop_after(crdt::latest_accepted(now));
  revoke_stale_credentials(state_, other, next_stamp(now), now);
  ClusterState merged = state_;
  KADENZA_TRY(const bool brought, merged.merge(other));
  if (!brought) return false;
  merged.prune(now);
  if (merged == state_) return false;
  std::swap(state_, merged);
  auto next = arranged();
  if (!state_.fits(next->bytes)) {
    std::swap(state_, merged);
    return full();
  }
  const std::lock_guard saving(saving_);
  journal_locked(other, *next);
  show(std::move(next));
  return true;
}

Result<void> ClusterDocument::save() {
  const std::lock_guard saving(saving_);
  return save_locked(*view());
}

Result<std::optional<std::string>> load_document(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return std::nullopt;
  std::string bytes{std::istreambuf_iterator<char>(in), {}};
  if (in.bad()) return core::fail(Errc::kInternal, fmt::format("Cannot read {}.", file));
  const auto journal = services::accounts::read_journal(file);
  if (journal.empty()) return bytes;
  auto state = ClusterState::decode(bytes);
  if (!state) return bytes;
  for (const std::string& record : journal) {
    if (const auto delta = ClusterState::decode(record)) (void)state->merge(*delta);
  }
  const std::string replayed = state->encode();
  return state->fits(replayed) ? replayed : bytes;
}

std::function<Result<void>(std::string_view)> save_to(std::string file) {
  constexpr mode_t kOwnerOnly = 0600;
  return [file = std::move(file)](std::string_view bytes) {
    auto saved = core::replace_file(file, bytes, kOwnerOnly);
    if (saved) services::accounts::clear_journal(file);
    return saved;
  };
}

ClusterDocument::Write put_member(core::NodeId id, MemberRecord record) {
  return [id, encoded = record.encode()](const ClusterState& now, crdt::Stamp stamp,
                                         ClusterState& delta) -> Result<void> {
    KADENZA_TRY_VOID(MemberRecord::decode(encoded));
    if (now.members.was_removed(key_of(id))) {
      return core::fail(Errc::kForbidden,
                        core::message("node_removed", "This node was permanently removed from the cluster."));
    }
    const bool known = now.members.find(key_of(id)) != nullptr;
    if (!known && now.members.entries().size() >= kMembersMax) {
      return core::fail(Errc::kNoSpace,
                        core::message("node_limit_reached",
                                      "A cluster has at most {} nodes. Remove one first.", kMembersMax));
    }
    delta.members.put(key_of(id), encoded, stamp);
    return {};
  };
}

ClusterDocument::Write put_authority(core::NodeId id, std::string certificate) {
  return [id, certificate = std::move(certificate)](const ClusterState& now, crdt::Stamp stamp,
                                                    ClusterState& delta) -> Result<void> {
    if (!now.members.find(key_of(id)))
      return core::fail(Errc::kNotFound, core::message("node_not_member", "This node is not a member."));
    delta.authorities.put(key_of(id), certificate, stamp);
    return {};
  };
}

ClusterDocument::Write remove_member(core::NodeId id) {
  return [id](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    if (now.members.was_removed(key_of(id))) return {};
    if (!now.members.find(key_of(id)))
      return core::fail(Errc::kNotFound, core::message("node_not_member", "This node is not a member."));
    delta.members.remove(key_of(id), stamp);
    delta.authorities.remove(key_of(id), stamp);
    if (stamp.writer != crdt::writer_of(id)) end_sessions_of_issuer(now, crdt::writer_of(id), stamp, delta);
    // Notes, addresses and the like: their keys end with the id.
    for (const auto& [key, entry] : now.settings.entries()) {
      if (entry.value && (key.ends_with(key_of(id)) || key.ends_with(id.text())))
        delta.settings.remove(key, stamp);
    }
    return {};
  };
}

ClusterDocument::Write put_address_record(core::NodeId id, std::string record) {
  return [id, record = std::move(record)](const ClusterState&, crdt::Stamp stamp,
                                          ClusterState& delta) -> Result<void> {
    delta.settings.put(address_key(id), record, stamp);
    return {};
  };
}

ClusterDocument::Write put_web_authority(core::NodeId id, core::Digest fingerprint) {
  return [id, fingerprint](const ClusterState&, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    delta.settings.put(web_authority_key(id), std::string(key_of(fingerprint)), stamp);
    return {};
  };
}

ClusterDocument::Write put_note(core::NodeId id, MemberNote note, std::string value) {
  return [id, note, value = std::move(value)](const ClusterState& now, crdt::Stamp stamp,
                                              ClusterState& delta) -> Result<void> {
    if (now.members.find(key_of(id)) != nullptr) delta.settings.put(note_key(id, note), value, stamp);
    return {};
  };
}

ClusterDocument::Write put_absence(core::NodeId id, core::WallTime when) {
  return [id, when](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    auto earlier = read_absences(now.settings, id);
    std::erase_if(earlier, [when](core::WallTime time) { return time >= when; });  // by a wrong clock
    earlier.resize(std::min(earlier.size(), Member::kAbsencesMax - 1));
    std::string note = std::to_string(when.time_since_epoch().count());
    for (const core::WallTime time : earlier) note += fmt::format(" {}", time.time_since_epoch().count());
    return put_note(id, MemberNote::kAbsence, std::move(note))(now, stamp, delta);
  };
}

ClusterDocument::Write raise_feature_level(core::FeatureLevel level) {
  return [level](const ClusterState& now, crdt::Stamp stamp, ClusterState& delta) -> Result<void> {
    if (now.feature_level() < level) delta.raise_feature_level(level, stamp);
    return {};
  };
}

}  // namespace kadenza::distributed::cluster
