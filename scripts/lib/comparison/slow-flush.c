// Preloaded into servers. Delays each flush by the microseconds in the file $FLUSH_DELAY_FILE, a 32-bit integer that
// may change while they run.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const volatile uint32_t *delay;

__attribute__((constructor)) static void map_delay(void) {
    const char *path = getenv("FLUSH_DELAY_FILE");
    int file = path ? open(path, O_RDONLY) : -1;
    delay = mmap(NULL, sizeof *delay, PROT_READ, MAP_SHARED, file, 0);
    if (delay == MAP_FAILED) {
        perror("cannot map $FLUSH_DELAY_FILE");
        _exit(2);
    }
    close(file);
}

static int flush(long call, int file) {
    struct timespec left = {.tv_nsec = *delay * 1000L};
    while (left.tv_nsec && nanosleep(&left, &left) && errno == EINTR) {}
    return syscall(call, file);
}

int fsync(int file) { return flush(SYS_fsync, file); }
int fdatasync(int file) { return flush(SYS_fdatasync, file); }
int syncfs(int file) { return flush(SYS_syncfs, file); }
