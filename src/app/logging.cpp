// SPDX-License-Identifier: AGPL-3.0-or-later
#include "app/logging.hpp"

#include <memory>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <boost/json/value.hpp>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "app/systemd.hpp"
#include "interface/sudo_advice.hpp"

namespace kadenza::app {
namespace {

/// The message as a JSON string, quotes included.
class JsonMessage final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    const std::string_view text(message.payload.data(), message.payload.size());
    const auto quoted = boost::json::serialize(boost::json::value(text));
    out.append(quoted.data(), quoted.data() + quoted.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<JsonMessage>(); }
};

class MessageWithSudo final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    const auto text = interface::with_sudo({message.payload.data(), message.payload.size()});
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<MessageWithSudo>();
  }
};

/// The syslog priority, which journald reads from "<N>" at the start of a line.
class JournalPriority final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    constexpr std::string_view kFromTraceToCritical = "776432";
    out.push_back(kFromTraceToCritical.at(static_cast<std::size_t>(message.level)));
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<JournalPriority>();
  }
};

}  // namespace

void set_up_logging(core::log::Level level, interface::LogFormat format) {
  auto logger =
      std::make_shared<spdlog::logger>("kadenza", std::make_shared<spdlog::sinks::stderr_sink_mt>());
  auto formatter = std::make_unique<spdlog::pattern_formatter>();
  const bool journal = logs_to_journal();
  std::string pattern = journal ? "<%~>" : "";
  if (format == interface::LogFormat::kJson) {
    pattern += R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","logger":"%n","message":%*})";
  } else {
    pattern += journal ? "%v" : "%Y-%m-%d %H:%M:%S.%e %-7l %v";
  }
  if (interface::needs_sudo()) formatter->add_flag<MessageWithSudo>('v');
  formatter->add_flag<JsonMessage>('*').add_flag<JournalPriority>('~').set_pattern(pattern);
  logger->set_formatter(std::move(formatter));
  logger->flush_on(spdlog::level::info);
  spdlog::set_default_logger(std::move(logger));
  core::log::set_level(level);
}

}  // namespace kadenza::app
