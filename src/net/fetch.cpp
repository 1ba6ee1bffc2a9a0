// SPDX-License-Identifier: AGPL-3.0-or-later
#include "net/fetch.hpp"

#include <utility>

namespace kadenza::net {

core::Task<core::Result<Reply>> fetch(HttpClient& client, Endpoint endpoint, Call call) {
  using boost::beast::http::field;
  if (endpoint.prefix.empty() && call.target.empty()) call.target.push_back('/');
  Request request(call.method, call.target);
  request.repeatable = call.repeatable;
  request.head.keep_alive(call.keep_alive);
  if (!call.user_agent.empty()) request.head.set(field::user_agent, call.user_agent);
  if (!call.authorization.empty()) request.head.set(field::authorization, call.authorization);
  TextBody body(std::move(call.body));
  if (body.size() > 0) {
    request.body = &body;
    request.head.set(field::content_type, call.content_type);
  }

  KADENZA_CO_TRY(auto response, co_await client.send(endpoint, request));
  Reply reply;
  reply.status = response.status();
  reply.headers = response.headers();
  reply.body = co_await response.read_all(call.reply_bytes_max);
  co_return reply;
}

}  // namespace kadenza::net
