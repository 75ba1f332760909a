// Preloaded into skepctl, this makes it a server that forks before `main` for each command. That
// saves the dynamic loader's work, which is most of a short command's. The client is
// tests/support/fork_server.py, and the standard input is a socket to it.
//
// A request carries four descriptors: the command's standard streams, and a file of strings that
// end in NUL. Those are its directory, its number of arguments, the arguments and the environment.
// The replies are the process id, and then the wait status.

#include <dlfcn.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <vector>

namespace {

using Main = int (*)(int, char**, char**);
using Request = std::array<int, 4>;

Main program_main = nullptr;

void Require(bool holds, const char* step) {
  if (holds) return;
  std::perror(step);
  std::abort();
}

// Returns false when the client has left.
bool Receive(Request& request) {
  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(Request))> control{};
  msghdr message{.msg_iov = &data,
                 .msg_iovlen = 1,
                 .msg_control = control.data(),
                 .msg_controllen = control.size()};
  if (recvmsg(STDIN_FILENO, &message, 0) != 1) return false;
  std::memcpy(request.data(), CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof(Request));
  return true;
}

void Reply(int number) { Require(write(STDIN_FILENO, &number, sizeof number) > 0, "write"); }

int RunCommand(const Request& request) {
  struct stat file{};
  Require(fstat(request[3], &file) == 0, "fstat");
  void* const text =
      mmap(nullptr, file.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, request[3], 0);
  Require(text != MAP_FAILED, "mmap");
  auto& words = *new std::vector<char*>;  // holds the environment until the process ends
  char* const begin = static_cast<char*>(text);
  for (char* word = begin; word < begin + file.st_size; word += std::strlen(word) + 1)
    words.push_back(word);
  const auto count = static_cast<int>(std::strtol(words[1], nullptr, 10));
  words.insert(words.begin() + 2 + count, nullptr);
  words.push_back(nullptr);
  environ = &words[3 + count];
  for (int stream = 0; stream < 3; ++stream) dup2(request[stream], stream);
  for (const int descriptor : request) close(descriptor);
  Require(chdir(words[0]) == 0, words[0]);
  return program_main(count, &words[2], environ);
}

int Serve(int /*count*/, char** /*arguments*/, char** /*environment*/) {
  dlopen("libskep_duckdb_extension.so", RTLD_NOW | RTLD_LOCAL);
  for (Request request; Receive(request);) {
    const pid_t child = fork();
    Require(child >= 0, "fork");
    if (child == 0) return RunCommand(request);
    for (const int descriptor : request) close(descriptor);
    Reply(child);
    int status = 0;
    Require(waitpid(child, &status, 0) == child, "waitpid");
    Reply(status);
  }
  _exit(0);
}

}  // namespace

// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): it replaces glibc's
extern "C" [[gnu::visibility("default")]] int __libc_start_main(Main main,
                                                                int count,
                                                                char** arguments,
                                                                void* init,
                                                                void* fini,
                                                                void* loader_fini,
                                                                void* stack) {
  program_main = main;
  const auto start =
      reinterpret_cast<decltype(&__libc_start_main)>(dlsym(RTLD_NEXT, "__libc_start_main"));
  return start(Serve, count, arguments, init, fini, loader_fini, stack);
}
