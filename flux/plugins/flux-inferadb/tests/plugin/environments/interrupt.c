// Makes the Nth change to a folder fail as on a full disk, or kills the program's process group
// there. In a crash, all its children are in that group. The test loads this library with
// LD_PRELOAD. Each change prints `[change]`, so that the test can count.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic int changes;

// Only the plugin is interrupted, and not the programs that it starts.
[[gnu::constructor]] static void start() { unsetenv("LD_PRELOAD"); }

static bool is_fault(const char *name) { return strcmp(getenv("INTERRUPT_WITH"), name) == 0; }

static bool fails(const char *path) {
  const char *folder = getenv("INTERRUPT_IN");
  if (strncmp(path, folder, strlen(folder)) != 0) return false;
  syscall(SYS_write, STDERR_FILENO, "[change]", 8);
  if (++changes != atoi(getenv("INTERRUPT_AT"))) return false;
  if (!is_fault("failure")) kill(-getpid(), SIGKILL);
  errno = ENOSPC;
  return true;
}

static bool fails_at(int descriptor) {
  char link[64], path[PATH_MAX] = {};
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return readlink(link, path, sizeof path - 1) > 0 && fails(path);
}

#define UNLESS(failure, name, ...) \
  return (failure) ? -1 : ((typeof(&name))dlsym(RTLD_NEXT, #name))(__VA_ARGS__)

ssize_t write(int file, const void *bytes, size_t size) { UNLESS(fails_at(file), write, file, bytes, size); }
int fsync(int file) { UNLESS(fails_at(file), fsync, file); }
int mkdir(const char *path, mode_t mode) { UNLESS(fails(path), mkdir, path, mode); }
int rename(const char *from, const char *to) { UNLESS(fails(to), rename, from, to); }
int rmdir(const char *path) { UNLESS(fails(path), rmdir, path); }
int unlink(const char *path) { UNLESS(fails(path), unlink, path); }
int unlinkat(int folder, const char *name, int flags) { UNLESS(fails_at(folder), unlinkat, folder, name, flags); }

int posix_spawnattr_setpgroup(posix_spawnattr_t *attributes, pid_t group) {
  UNLESS(false, posix_spawnattr_setpgroup, attributes, is_fault("crash") ? getpgrp() : group);
}
