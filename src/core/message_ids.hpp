// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "core/message.hpp"

/// The ids of the messages that code branches on. One side passes the constant to message() and the other to
/// Message::is(), so the compiler catches a misspelling. Other messages give their id as a literal. The
/// strings reach clients and nodes of other versions: do not change them.
namespace kadenza::core::message_ids {

inline constexpr MessageId kArtistMissing{"artist_missing"};
inline constexpr MessageId kDecoderNotAvailable{"decoder_not_available"};
inline constexpr MessageId kDomainAuthorityBusy{"domain_authority_busy"};
inline constexpr MessageId kDomainTermsRequired{"domain_terms_required"};
inline constexpr MessageId kFolderFilePostponed{"folder_file_postponed"};
inline constexpr MessageId kGatewayFailed{"gateway_failed"};
inline constexpr MessageId kHttpStatusUnexpected{"http_status_unexpected"};
inline constexpr MessageId kIncompletePersonalExport{"incomplete_personal_export"};
inline constexpr MessageId kJoinOtherCluster{"join_other_cluster"};
inline constexpr MessageId kJsonResponseInvalid{"json_response_invalid"};
inline constexpr MessageId kLastfmApiKeyRejected{"lastfm_api_key_rejected"};
inline constexpr MessageId kLastfmNotApproved{"lastfm_not_approved"};
inline constexpr MessageId kLibraryFolderOffline{"library_folder_offline"};
inline constexpr MessageId kRemovedNodeCannotRejoin{"removed_node_cannot_rejoin"};
inline constexpr MessageId kServerCertificateUntrusted{"server_certificate_untrusted"};
inline constexpr MessageId kSmartPlaylistReferenceUnknown{"smart_playlist_reference_unknown"};
inline constexpr MessageId kPeerOutdated{"peer_release_outdated"};
inline constexpr MessageId kSongNodeOffline{"song_node_offline"};
inline constexpr MessageId kStorageFolderLocked{"storage_folder_locked"};
inline constexpr MessageId kStoredChunkCorrupt{"stored_chunk_corrupt"};
inline constexpr MessageId kStoredFileUnreadable{"stored_file_unreadable"};
inline constexpr MessageId kTagIsPlaceholder{"tag_is_placeholder"};
inline constexpr MessageId kTitleMissing{"title_missing"};
inline constexpr MessageId kTrashEntryUnknown{"trash_entry_unknown"};

}  // namespace kadenza::core::message_ids
