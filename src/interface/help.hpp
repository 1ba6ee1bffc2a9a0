// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

namespace CLI {
class App;
}

namespace kadenza::interface {

/// Gives `app` the flags --help and --help-all, whose text is arranged by help_groups(). Call it before
/// adding subcommands, which inherit them. packaging/make_man.py reads that text.
void set_up_help(CLI::App& app);

}  // namespace kadenza::interface
