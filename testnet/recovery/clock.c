/* For LD_PRELOAD. Shifts the wall clock by the modification time of the file $CLOCK_SHIFT, in
 * seconds since 1970, which may be negative. That of $CLOCK_SLEPT also shifts the time since boot,
 * as a suspend does. */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    struct stat shift;
    int result = syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME && !stat(getenv("CLOCK_SHIFT"), &shift))
        time->tv_sec += shift.st_mtime;
    const char *slept = getenv("CLOCK_SLEPT");
    if ((clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME) && slept && !stat(slept, &shift))
        time->tv_sec += shift.st_mtime;
    return result;
}

/* OpenSSL dates certificates with this call. */
time_t time(time_t *result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return result ? *result = now.tv_sec : now.tv_sec;
}
