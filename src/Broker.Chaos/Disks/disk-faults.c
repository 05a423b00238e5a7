// Preloaded into a broker. Delays flushes, or blocks calls on the files of one directory, as a shared file specifies.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

// DiskShim.cs has the same values and layout.
enum { FLUSH = 1, WRITE = 2, READ = 4 };
struct orders {
    _Atomic int delay_ms;
    _Atomic int delayed;
    _Atomic int hung_calls;
    _Atomic int blocked;
};

static struct orders *orders;
static char directory[PATH_MAX + 1];

__attribute__((constructor)) static void begin(void) {
    const char *file = getenv("CHAOS_DISK"), *root = getenv("CHAOS_DISK_ROOT");
    int descriptor = file && root && realpath(root, directory) ? open(file, O_RDWR | O_CLOEXEC) : -1;
    if (descriptor < 0)
        return;
    strcat(directory, "/");
    void *mapped = mmap(NULL, sizeof *orders, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0);
    orders = mapped == MAP_FAILED ? NULL : mapped;
}

static void sleep_ms(int delay) {
    struct timespec left = { delay / 1000, delay % 1000 * 1000000L };
    while (nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
}

static int is_on_disk(int descriptor) {
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    return readlink(link, path, sizeof path - 1) > 0 && strncmp(path, directory, strlen(directory)) == 0;
}

static void wait_for_disk(int call, int descriptor) {
    if (!orders)
        return;
    if (orders->hung_calls & call && is_on_disk(descriptor)) {
        orders->blocked++;
        while (orders->hung_calls & call)
            sleep_ms(20);
    }
    int delay = call == FLUSH ? orders->delay_ms : 0;
    if (delay) {
        orders->delayed++;
        sleep_ms(delay);
    }
}

#define WRAP(call, result, function, parameters, arguments) \
    result function parameters {                            \
        static result (*next) parameters;                   \
        if (!next)                                          \
            next = dlsym(RTLD_NEXT, #function);             \
        wait_for_disk(call, fd);                            \
        return next arguments;                              \
    }

WRAP(FLUSH, int, fdatasync, (int fd), (fd))
WRAP(FLUSH, int, fsync, (int fd), (fd))
WRAP(FLUSH, int, syncfs, (int fd), (fd))
WRAP(WRITE, int, ftruncate64, (int fd, off64_t size), (fd, size))
WRAP(WRITE, ssize_t, pwrite64, (int fd, const void *data, size_t size, off64_t at), (fd, data, size, at))
WRAP(WRITE, ssize_t, pwritev64, (int fd, const struct iovec *data, int count, off64_t at), (fd, data, count, at))
WRAP(READ, ssize_t, pread64, (int fd, void *data, size_t size, off64_t at), (fd, data, size, at))
WRAP(READ, ssize_t, preadv64, (int fd, const struct iovec *data, int count, off64_t at), (fd, data, count, at))
