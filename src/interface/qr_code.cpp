// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/qr_code.hpp"

#include <memory>
#include <utility>

#include <qrencode.h>

namespace kadenza::interface {

std::string terminal_qr_code(const std::string& text, std::size_t columns) {
  constexpr int kQuietZone = 4;
  const std::unique_ptr<QRcode, decltype(&QRcode_free)> code(
      QRcode_encodeString8bit(text.c_str(), 0, QR_ECLEVEL_L), QRcode_free);
  if (!code || (columns != 0 && std::cmp_less(columns, code->width + 2 * kQuietZone))) return {};
  const int width = code->width;
  const auto dark = [&](int x, int y) {
    return x >= 0 && y >= 0 && x < width && y < width && (code->data[y * width + x] & 1U) != 0;
  };
  std::string lines;
  for (int y = -kQuietZone; y < width + kQuietZone; y += 2) {
    lines += "\x1b[30;107m";
    for (int x = -kQuietZone; x < width + kQuietZone; ++x)
      lines += dark(x, y) ? (dark(x, y + 1) ? "█" : "▀") : (dark(x, y + 1) ? "▄" : " ");
    lines += "\x1b[0m\n";
  }
  return lines;
}

}  // namespace kadenza::interface
