// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <cstddef>
#include <string>

/// Renders a QR code as text, so that a phone can open a link shown in a terminal. The caller prints it.
namespace kadenza::interface {

/// Lines of block characters, black on white whatever the terminal's theme. Empty if the code needs more than
/// `columns` (0: unlimited).
std::string terminal_qr_code(const std::string& text, std::size_t columns);

}  // namespace kadenza::interface
