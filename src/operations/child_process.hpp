// SPDX-License-Identifier: AGPL-3.0-or-later
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace kadenza::operations {

/// Looks in the absolute directories of PATH.
std::optional<std::filesystem::path> find_program(std::string_view name);

/// A program that ends with this object or with the node. One owner.
class ChildProcess {
 public:
  /// The program inherits only these descriptors, which stay the caller's and must be above 2.
  struct Descriptors {
    int output = -1;  ///< becomes standard output and error
    int input = -1;   ///< if given, standard input
    int extra = -1;   ///< if given, descriptor 3
  };

  /// If the program cannot be started, wait() returns false.
  ChildProcess(std::vector<std::string> arguments, std::vector<std::string> environment,
               Descriptors descriptors);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  ~ChildProcess();

  void signal(int number) const;
  /// Whether it exited with 0. Blocks, so call it once its output has ended.
  bool wait();

 private:
  pid_t pid_ = -1;
};

}  // namespace kadenza::operations
