// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "connectivity.pb.h"
#include "distributed/peers/peers.hpp"

// Binds each request type of the Relay RPC service to its reply type and path.
KADENZA_METHOD(kadenza::v1::RelayListenRequest, kadenza::v1::RelayListenReply, "/kadenza.v1.Relay/Listen");
KADENZA_METHOD(kadenza::v1::RelayOpenRequest, kadenza::v1::RelayOpenReply, "/kadenza.v1.Relay/Open");
KADENZA_METHOD(kadenza::v1::DialBackRequest, kadenza::v1::DialBackReply, "/kadenza.v1.Relay/DialBack");
KADENZA_METHOD(kadenza::v1::KademliaRequest, kadenza::v1::KademliaReply, "/kadenza.v1.Relay/Kademlia");
