// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/child_process.hpp"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <sstream>
#include <utility>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace kadenza::operations {
namespace {

constexpr int kExtraDescriptor = STDERR_FILENO + 1;

std::vector<char*> c_strings(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

std::optional<std::filesystem::path> find_program(std::string_view name) {
  const char* path = std::getenv("PATH");
  std::istringstream folders(path != nullptr ? path : "/usr/local/bin:/usr/bin");
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::filesystem::path program = std::filesystem::path(folder) / name;
    if (program.is_absolute() && ::access(program.c_str(), X_OK) == 0) return program;
  }
  return std::nullopt;
}

ChildProcess::ChildProcess(std::vector<std::string> arguments, std::vector<std::string> environment,
                           Descriptors descriptors) {
  const auto argv = c_strings(arguments);
  const auto envp = c_strings(environment);
  pid_ = ::fork();
  if (pid_ != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::umask(077);
  ::dup2(descriptors.output, STDOUT_FILENO);
  ::dup2(descriptors.output, STDERR_FILENO);
  if (descriptors.input >= 0) ::dup2(descriptors.input, STDIN_FILENO);
  if (descriptors.extra >= 0) {
    ::dup2(descriptors.extra, kExtraDescriptor);
    ::fcntl(kExtraDescriptor, F_SETFD, 0);  // in case it had that number already
  }
  ::closefrom(kExtraDescriptor + (descriptors.extra >= 0 ? 1 : 0));
  ::execve(argv.front(), argv.data(), envp.data());
  ::_exit(127);
}

ChildProcess::~ChildProcess() {
  signal(SIGKILL);
  (void)wait();
}

void ChildProcess::signal(int number) const {
  if (pid_ > 0) ::kill(pid_, number);
}

bool ChildProcess::wait() {
  const pid_t pid = std::exchange(pid_, -1);
  int status = -1;
  while (pid > 0 && ::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return status == 0;
}

}  // namespace kadenza::operations
