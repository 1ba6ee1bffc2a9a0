// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/sentences.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "interface/i18n.hpp"

namespace kadenza::interface {
namespace {

/// In the words of who says them; tests/lint/translations.py finds those that are missing or said no more.
constexpr auto kSentences = std::to_array<const char*>({
    // Uploading
    "The node is busy with other requests; try again in a moment.",
    "this node's media sandbox fails even on a valid test file; check the system call filter and the memory "
    "limit of its service or container",
    "this node cannot read its copy of the file ({}); check its disk",
    "this node's media worker was killed (signal {}), perhaps for lack of memory; try again",
    "this node is too busy to parse the file in time; try again later",
    "this machine cannot confine the process that parses audio files (seccomp: {}); use a kernel with "
    "CONFIG_SECCOMP_FILTER, and let the service or container call prctl(PR_SET_SECCOMP)",
    "title and artist are missing",
    "title is missing",
    "artist is missing",
    "the file is empty",
    "the file is empty: send the bytes of an audio file",
    "there is no audio in the file",
    "the file has moving pictures; only audio files are kept",
    "the file is encrypted (copy protection)",
    "audio of the kind {} is not supported in this kind of file",
    "the file is none of the audio formats that Kadenza knows: MP3, FLAC, Ogg Vorbis, Opus, M4A (AAC or "
    "ALAC), WAV, AIFF, WavPack, APE, WMA, Musepack, DSF, MP2, AAC, Ogg FLAC, WebM, Matroska",
    "the audio in the file is damaged: {} of {} pieces at its start and end cannot be decoded",
    "the file is cut, or its headers are broken",
    "the file is cut or broken: {}",
    "the file is cut or broken after {} s",
    "it says that it lasts {} s, but has only {} s",
    "its last piece of audio is incomplete",
    "its end is missing",
    "the audio in the file cannot be decoded: its headers are broken",
    "the file needs more memory to parse than is allowed; it is broken or malicious",
    "the file's parser gave up; it is broken or malicious",
    "the file made its parser answer nonsense; it is broken or malicious",
    "the file made its parser try what it may not do, and so it was stopped",
    "the file takes too long to parse",
    "the file made its parser crash (signal {}); it is broken or malicious",
    "a file may have at most {} bytes on this node",
    "The body has {} bytes; at most {} are accepted.",
    "the disk has {} bytes left, {} were asked for; free some space",
    "the node's configured capacity of {} bytes is used up: {} bytes are stored or being received, {} more "
    "were asked for",
    "another upload of this song is under way; try again soon",
    "too many uploads are under way; try again soon",
    "Too many uploads are under way at once; try again in a moment.",
    "This address speaks https with other machines: {}",
    "Too many answers wait to be read; try again in a moment.",
    "too many files are waiting to be parsed; try again in a moment",
    "an upload must be stored by {} nodes, and {} can be reached now; try again when more nodes are up",
    "no node of this network stores songs",
    "This user may listen, but not upload.",
    // Listening and searching
    "there is no song {}",
    "no node has this song",
    "this node does not hold the song and knows no other node",
    "no node that has this song can be reached now; try again soon",
    "{} of the {} nodes that may hold this song did not answer; try again soon",
    "This node runs alone (kadenza serve --standalone), so there is no network to show.",
    "The node is starting or stopping.",
    "the node did not get to this request in time; try again",
    "the search index is too busy; try again",
    // Logging in
    "A log-in is needed: send Authorization: Bearer TOKEN.",
    "A log-in is needed.",
    "This log-in is not valid (any more).",
    "This log-in is not valid (any more). Log in again.",
    "The name or the password is wrong.",
    "The name or the password is too long.",
    "Too many wrong passwords for this name. Try again in {} s.",
    "Too many people are logging in at this moment. Try again in a few seconds.",
    "This sign-in code is wrong, was used already, or is older than 5 minutes.",
    "There is no folder to keep the log-in in: set HOME or XDG_CONFIG_HOME.",
    // Accounts
    "There is no user called {}.",
    "There is already a user called {}.",
    "A user called {} was removed, which is final. Choose another name.",
    "A user's name must have 1 to {} bytes and no white space.",
    "A password must have {} to {} bytes.",
    "There must be another administrator before this one can go.",
    "The node is still starting; try again in a moment.",
    "The cluster document is full ({} bytes). Remove users or app passwords that are not needed.",
    "There is not enough memory to hash a password ({} MiB are needed).",
    // Reaching a node
    "No server is known.",
    "No server's address is given.",
    "At most {} servers can be given.",
    "“{}” is not a server's address: {}. Write it as http://HOST:PORT or https://HOST:PORT.",
    "it is not a URL",
    "only http and https are known",
    "a name or password does not belong in it (use kadenza login)",
    "it has a query or a fragment",
    "the host is missing",
    "the port must be 1 to 65535",
    "Cannot reach {}: {}.",
    "{} {} failed: {}.",
    "its name was not resolved in time",
    "its name is not known",
    "it did not answer in time",
    "Cannot read certificates from {}: it must be a PEM file.",
    "The certificate of {} is not trusted: {}. If it is your own authority's, name its file with --ca.",
    "{} closed the connection too early.",
    "{} stopped answering.",
    "{} ended its answer too early.",
    "{} sent an answer that is too long.",
    "{} did not answer in proper HTTP: {}.",
    "{} did not answer in Kadenza's JSON: is it a Kadenza node?",
    "Cannot read {}: {}.",
    "{} is not a file.",
    "The file became shorter while it was being sent.",
    "No node answers. {} Start a node, or name one that runs with --server.",
    "{} It may have been done or not: look before you ask for it again.",
    "{} answered with status {}.",
    "{} does not say which part of the song it sends.",
    "{} has another file under this song than the one before.",
    "The server sent a malformed token.",
    "The server sent a song without an id.",
    "The server's answer to the log-in holds no token.",
    "The server's answer to the upload names no song.",
    "Cannot prepare the folder {}.",
    "Cannot make the folder {}.",
    // Starting a node
    "The control socket in {} cannot be used ({}): {}.",
    "Cannot listen on {} port {}: {}: {}.",
    "Cannot listen on UDP port {} of {}: {}.",
    "Cannot listen for other nodes on {}: {}.",
    "Cannot listen on {}:{}: {}. Choose another port with --listen.",
    "The TLS certificate {} cannot be used: {}.",
    "The TLS key {} cannot be used: {}.",
    "There is no certificate for --https: {}.",
    "Cannot create the folder {}: {}.",
    "the folder {} is in use by another node; stop that node, or give this one a folder of its own",
    "Another node is running with the data folder {}. Stop it first.",
    "The address of {} cannot be found: {}.",
    "it has only IPv6 addresses, and --rpc is an IPv4 one",
    "this node's cluster was created with {}, which stay as they are; leave out --replicas, --write-quorum, "
    "--candidates and --partitions",
    "{} replicas of each song; give 1 to {}",
    "a write quorum of {} of {} replicas; give 1 to {}, or more replicas",
    "{} candidates for {} replicas; give {} (the replicas) to {}",
    "{} partitions: their number is a power of 2 from 1 to {}",
    "“{}” is not a host's name or address. Write it like attic.example, 192.168.1.7 or [fd00::7]; names with "
    "other letters in their xn-- form.",
    "Cannot measure the disk of {}: {}.",
    "The accounts file cannot be understood ({}). Restore it from a backup, or move it away to start with a "
    "new administrator.",
    "{} is too large to be an accounts file.",
    "The certificate in {} is not of the key in {}: these files are of two nodes. Restore those of one.",
    "{} cannot be read: {}. Restore it from a backup, or move it away: invitations that are outstanding are "
    "then void.",
    // Joining and leading a cluster
    "This is not a join token, which begins with kadenza-join-. A member makes one with “kadenza cluster "
    "invite”.",
    "The join token is not complete or was mistyped. Copy all of it, as “kadenza cluster invite” printed it.",
    "The join token was made by a newer version of Kadenza. Update this node's program.",
    "The join token expired at {}. Ask for a new one: kadenza cluster invite.",
    "The join token has been used already. Each node needs its own: kadenza cluster invite.",
    "This node did not make that join token, or long ago. Ask for a new one: kadenza cluster invite.",
    "This node is not a member yet, and --bootstrap is for members. Make a token on an issuer (kadenza "
    "cluster invite) and start with --join TOKEN.",
    "This node was removed from the cluster, which is final. Start it with a new data folder.",
    "Only issuers can do this, and this node is none. Do it at one of these: {}. Or have one of them make "
    "this node an issuer: kadenza cluster issuer add {}",
    "No member is called “{}”, and no id begins with it (at least {} letters). “kadenza cluster members” "
    "lists them.",
    "{} members have ids that begin with “{}”. Give more letters.",
    "Another node is called “{}”.",
    "A node's name has 1 to {} bytes and no control characters.",
    "An invitation is good for one second to 30 days.",
    "Too many invitations are outstanding. Wait until some have been used or have expired.",
    "A node does not remove itself. Do it at another issuer, or simply stop this one.",
    "The node is not in reach at present.",
    "This node does not know the request “{}”: it runs alone (--standalone), or its program is older.",
    "This node has no certificate of the cluster's web authority. Start it with --https.",
    "The passphrase is too short: give at least 8 characters.",
    "The passphrase does not open this file, or the file was changed since it was written.",
    "This is not an export of a cluster, or not a complete one.",
    "This export was made by a newer version of Kadenza. Update the program.",
    "This export of a cluster is damaged.",
    "The export of the cluster is damaged.",
    "This node is an issuer already; it needs no recovery.",
    "This node is a member of another cluster. Give an empty data folder.",
    "A node runs with the folder {}. Stop it first.",
    "{} answered with something unreadable.",
    "{} gave an answer that does not fit: {}.",
    "This node is not a member.",
    "This node was removed from the cluster, which is final.",
    "These are not the keys of a cluster.",
    "There is too little memory to make a key from the passphrase.",
    "OpenSSL cannot make a certificate.",
    "OpenSSL cannot make a certificate request.",
    "OpenSSL cannot write a certificate request.",
    "OpenSSL cannot write a node's key.",
    // Leaving a cluster
    "no other node could invite new ones when this one has left; make one an issuer first (kadenza cluster "
    "issuer add NODE)",
    "every song is kept by {} nodes, and {} others can store songs now; add nodes first, or end this one "
    "without draining it: the others keep what copies they have",
    "this node is not being drained",
    "the node stays after all",
    // Clocks, feature levels and the data folder
    "Cannot move the previous cluster's files to {}: {}.",
    "The cluster uses feature level {}, and this node supports only level {}. Upgrade Kadenza on this node.",
    "The data folder {} holds no node, and --require-data is set. Check that its disk is mounted. To create "
    "a node there, start once without that setting.",
    "The issuer's clock shows {}, but its authority is valid from {} to {}. Check that clock.",
    "The clock shows {}, which cannot be right. No certificate is issued until it is set, for example by "
    "NTP.",
    "The clock of {} differs from this node's by {} s. Synchronise both clocks, for example with NTP.",
    "The join token is from another cluster, and this node has songs. To stay, start without --join. To "
    "move, start without --join, run “kadenza export DIR”, join with an empty data folder, then run “kadenza "
    "upload DIR”.",
    "The join token is from another cluster, and this node's cluster has other members. To stay, start "
    "without --join. To move, start without --join, run “kadenza node drain”, then join with an empty data "
    "folder.",
    "The node {} is running twice from a copied data folder: at {} and at {}. Stop one of them. A new node "
    "needs an empty folder and its own join token.",
    "The web authority signs with its root key, so Android and Java do not limit it to private names. Run "
    "“kadenza cluster ca --rotate” on the issuer, then replace the certificate on each device.",
    "This issuer has no web authority. Run the command on the issuer that has been a member longest.",
    "This needs feature level {} on every node. Upgrade or remove these nodes first: {}.",
    "This node did not finish joining a cluster, or its membership file is missing. Start it with a token "
    "(--join), or with an empty folder instead of {}.",
    "This node's certificate has expired. If this machine's clock is right, make a token on an issuer "
    "(kadenza cluster invite) and start once with --join TOKEN; nothing is lost.",
    "{} has not finished joining and does not count towards the write quorum. Start it, or remove it with "
    "“kadenza cluster remove”.",
    "{} is corrupt ({}). Copy it from another member or from a backup. If this is the only node, you can "
    "move it away instead: the music stays, and users must be created again.",
    "{} is missing. Copy it from another member or from a backup.",
    "{} is missing. Restore it from a backup. Or move {} away to start as a new node with the same music; a "
    "node that is not an issuer then needs --join.",
    "{} runs an older release. Upgrade or remove it to enable the newer features.",
    "All online nodes run version {}.",
    "Cannot use {} for audio: {}.",
    "Corrupt songs on this node that are not repaired yet: {}. Check its disk. If no other node has them, "
    "upload them again.",
    "Every member has finished joining and runs only once.",
    "Issuers online: {}.",
    "No clock problem was found.",
    "No issuer is online, so no node can join and certificates will expire. Start {}, or restore an issuer "
    "with “kadenza cluster recover”.",
    "No other node has tested yet whether it can connect to this node.",
    "Other nodes can connect to this node.",
    "Songs with too few replicas, of those that this node is responsible for: {}. Repair restores them. If "
    "the number stays, start the offline nodes or add capacity.",
    "The HTTPS certificate expires in {} days. Renew the file of --tls-cert or, with --https, start an "
    "issuer.",
    "The HTTPS certificate has expired. Renew the file of --tls-cert or, with --https, start an issuer.",
    "The HTTPS certificate is valid for {} more days.",
    "The audio folder {} is empty or missing. Check that its disk is mounted. To start without that audio, "
    "delete the link {}.",
    "The disk of {} has only {} MB free. Free some space, or add a node.",
    "The file system is suitable for the database and keys.",
    "The media sandbox works.",
    "The router did not forward the RPC port ({}). For direct connections, enable UPnP or NAT-PMP on it, or "
    "forward the port by hand.",
    "The songs that this node is responsible for have enough replicas.",
    "There is enough free disk space.",
    "This machine's clock is not set. Enable NTP.",
    "This node has used more than 90 % of its capacity. Raise --capacity, or add a node.",
    "This node is behind NAT and depends on one relay, {}. Make a second node reachable by forwarding its "
    "RPC port.",
    "This node is behind NAT and is connected to reachable members.",
    "This node is behind NAT and no member is reachable. On one node, forward the RPC port (TCP and UDP) on "
    "its router, or use --port-mapping.",
    "This node's audio is in {}. Move the content of that folder to {}, then start the node again.",
    "This node's certificate is valid for {} more days.",
    "This node's certificate was not renewed, and the node stops working in {} days. Start an issuer, or "
    "restore one with “kadenza cluster recover”.",
    "Uploads cannot be read: {}.",
    "{} does not respond. Start it and check its connection, or remove it with “kadenza cluster remove”.",
    "{} holds a secret, but its file system ({}) has no permissions. Move the data folder to a Linux file "
    "system; the music can stay here with --audio.",
    "{} is on a file system ({}) that cannot keep keys private. Move the data folder to a Linux file system; "
    "the music can stay here with --audio.",
    "{} is on a network file system ({}), where the database can be corrupted. Move the data folder to a "
    "local disk; the music can stay here with --audio.",
    "{} is reached directly.",
    "{} is reached through the relay {}.",
    "{} is the only issuer online. If it is lost, all nodes stop within a year. Run “kadenza cluster issuer "
    "add NODE” there.",
    "{} runs version {} and this node runs {}. Upgrade the older one.",
    "--no-replicas needs another node that stores the songs. Join a cluster, or leave the option out.",
    "A cluster has at most {} nodes. Remove one first.",
    "A cluster has at most {} users. Remove one first.",
    "A cluster records at most {} app passwords, and {} of one user, revoked ones included. Removing a user "
    "frees theirs.",
    "A label can have at most {} bytes and no control characters.",
    "A node keeps at most {} open invitations. Revoke some.",
    "A user can have at most {} app passwords. Remove one that is not in use.",
    "A user's name cannot be one or two dots.",
    "An app password needs a label, such as the app's name.",
    "An invitation can be valid for 1 to {} days.",
    "Fewer replicas or a lower write quorum make data loss more likely. Confirm with --yes.",
    "No member of the cluster is reachable from here. The node that made the join token was not found: {}. "
    "It has to run, and it or one other member has to accept TCP connections from this machine at its RPC "
    "port. Behind a router, start one with --port-mapping, or forward the port and give --advertise; then "
    "invite again.",
    "The current password is wrong.",
    "The encoding is not known. Use a name such as windows-1251, gbk, shift_jis or iso-8859-1.",
    "The limit of {} sessions is reached. Ask an administrator to end unused ones.",
    "There is already an app password labelled {}. Remove it or choose another label.",
    "There is no app password with this id or label.",
    "There is no session with this id.",
    "This account is disabled. Ask an administrator to enable it.",
    "This account is disabled. Enable it first.",
    "This account was changed a moment ago. Log in again.",
    "This invitation was used, has expired, or was issued by another node. Open the exact link that you were "
    "sent, or ask for a new one.",
    "This is your account password, but apps need an app password. Create one in the web player under "
    "Account, or with: kadenza account app-password add USER --label NAME",
    "This node has no open invitation with this id.",
    "Wrong user name or password. Apps need an app password, not your account password. Create one in the "
    "web player under Account, or with: kadenza account app-password add USER --label NAME",
    "its CUE sheet is invalid; fix or remove {}",
    "the CUE sheet is not used: {}",
    "the CUE sheet names “{}”, which is not in its folder",
    "the cover has more than 80 million pixels and is left out",
    "the cover is not a JPEG, PNG, GIF, BMP or WebP picture",
    "the file is lossy, so it is stored whole and not split by its CUE sheet",
    "the file states {} s but has {} s of audio",
    "the image ends after {} s, before the track does; check that the CUE sheet belongs to it",
    "the image is damaged in this track",
    "the lyrics have more than {} KiB",
    "the node is behind NAT, and no member of the cluster is reachable to relay for it",
    "the picture has more than {} MiB and is not used as a cover",
    "the relay answers, but the issuer is not connected to it",
    "the text encoding is unclear: {}; choose one with --encoding",
    "too many attempts to join through this relay; try again in a minute",
    "{} The node starts anyway, and the name is resolved again.",
    "“{}” is missing from its folder",
    "“{}” is a placeholder; --guess takes the name from the path",
    "a cover must be a JPEG, PNG, GIF, BMP or WebP image",
    "a song needs a title and an artist",
    "no replica of \"{}\" can be reached; try again later, or upload the file with --restore",
    "only an admin or the user who uploaded it can change \"{}\"",
    "song {} is already \"{}\" by {} on this album; remove it or choose another name",
    "the audio of \"{}\" was deleted {} days after its removal; upload the file with --restore",
    "the audio of this song was never replaced",
    "the previous audio is no longer stored; replace the audio with the old file instead",
    "the song's audio was replaced by someone else just now; check it and try again",
    "the tags of a song may have at most {} bytes; shorten them",
    "there is no song or album with this id",
    "there is no song with the id to replace",
    "two songs of the album would be \"{}\" by {}; rename one first",
});

constexpr std::string_view kPlace = "{}";

/// What stands at the places of `pattern` in `text`; none when `text` is another sentence.
std::optional<std::vector<std::string_view>> values_in(std::string_view text, std::string_view pattern) {
  std::vector<std::string_view> values;
  std::size_t place = pattern.find(kPlace);
  if (!text.starts_with(pattern.substr(0, place))) return std::nullopt;
  text.remove_prefix(std::min(place, pattern.size()));
  while (place != std::string_view::npos) {
    pattern.remove_prefix(place + kPlace.size());
    place = pattern.find(kPlace);
    const std::string_view next = pattern.substr(0, place);
    const bool last = place == std::string_view::npos;
    const std::size_t end = last && text.ends_with(next) ? text.size() - next.size() : text.find(next);
    if (end == std::string_view::npos) return std::nullopt;
    values.push_back(text.substr(0, end));
    text.remove_prefix(end + next.size());
  }
  return text.empty() ? std::optional(std::move(values)) : std::nullopt;
}

std::string filled(std::string text, const std::vector<std::string_view>& values) {
  std::size_t place = 0;
  for (const std::string_view value : values) {
    place = text.find(kPlace, place);
    const std::string said = translated(value);
    text.replace(place, kPlace.size(), said);
    place += said.size();
  }
  return text;
}

}  // namespace

std::string translated(std::string_view english) {
  std::string best(english);
  std::size_t most = 0;  // characters that the sentence has in common with its pattern
  for (const char* pattern : kSentences) {
    const auto values = values_in(english, pattern);
    if (!values) continue;
    const std::size_t common = std::string_view(pattern).size() - values->size() * kPlace.size();
    if (common <= most) continue;
    most = common;
    best = filled(tr(pattern), *values);
  }
  return best;
}

}  // namespace kadenza::interface
