// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include "distributed/peers/peers.hpp"
#include "domain.pb.h"

// Binds each request type of the Domain RPC service to its reply type and path.
KADENZA_METHOD(kadenza::v1::DomainProbeRequest, kadenza::v1::DomainProbeReply, "/kadenza.v1.Domain/Probe");
KADENZA_METHOD(kadenza::v1::DomainRedeemRequest, kadenza::v1::DomainRedeemReply, "/kadenza.v1.Domain/Redeem");
