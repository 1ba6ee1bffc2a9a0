// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string>
#include <string_view>

#include "core/error.hpp"
#include "distributed/peers/peers.hpp"
#include "search.pb.h"
#include "services/search/shard_index.hpp"

KADENZA_METHOD(kadenza::v1::FindHitsRequest, kadenza::v1::FindHitsReply, "/kadenza.v1.Search/FindHits");

/// Converts shard queries and hits to and from the messages of proto/search.proto. Messages from other nodes
/// are validated, and a malformed one gives kInvalidArgument.
namespace kadenza::distributed::search {

std::string pack_shards(const services::search::ShardSet& shards);
/// Missing bytes count as zeros.
services::search::ShardSet unpack_shards(std::string_view packed);

v1::FindHitsRequest to_message(const services::search::ShardQuery& query);
core::Result<services::search::ShardQuery> query_from(const v1::FindHitsRequest& request);
v1::FindHitsReply to_message(const services::search::ShardHits& hits);
core::Result<services::search::ShardHits> hits_from(const v1::FindHitsReply& reply);

}  // namespace kadenza::distributed::search
