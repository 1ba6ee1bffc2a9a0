// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <string_view>

#include <boost/json/value.hpp>

#include "interface/console.hpp"

// Prints the answers of the control socket's folder methods for people.
namespace kadenza::interface {

void print_folder_list(Console& console, const boost::json::value& answer);
/// Those of a replaced node that wait for their restore. print_folder_list() includes them.
void print_inherited_folders(Console& console, const boost::json::value& answer);
void print_scan_result(Console& console, const boost::json::value& folder);
void print_folder_status(Console& console, const boost::json::value& folder);
/// Prints what a backup of the folder will copy to other nodes.
void print_backup_scope(Console& console, const boost::json::value& folder);
/// One line for an entry of `folder.files`.
void print_folder_file(Console& console, const boost::json::value& file);

}  // namespace kadenza::interface
