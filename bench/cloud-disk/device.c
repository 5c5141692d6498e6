// One file, served through FUSE, that behaves like a network volume: each operation takes a fixed time, and operations and bytes
// a second are limited. An operation counts once for each 256 KiB. A finished write is durable, so a flush is free.
// usage: device MOUNTPOINT BACKING_FILE LATENCY_US IOPS MIB_PER_S
#define FUSE_USE_VERSION 312
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse_lowlevel.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { IN_FLIGHT_MAX = 256, QUEUE_LENGTH = 4096, OPERATION_BYTES = 256 << 10, READ_BYTES_MAX = 4 << 20 };

// An idle volume saves up this much of its limits.
static const double BURST_SECONDS = 0.05;

struct operation {
  fuse_req_t request;
  size_t size;
  off_t position;
  bool is_read;
  double due;
};

static struct operation queue[QUEUE_LENGTH];
static unsigned head, tail;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t arrived = PTHREAD_COND_INITIALIZER;
static int backing;
static double latency, iops, bandwidth, operations_free_at, bytes_free_at;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static double later(double a, double b) { return a > b ? a : b; }

static void delay(struct operation operation) {
  double time = now();
  size_t count = (operation.size + OPERATION_BYTES - 1) / OPERATION_BYTES;
  operations_free_at = later(operations_free_at, time - BURST_SECONDS) + count / iops;
  bytes_free_at = later(bytes_free_at, time - BURST_SECONDS) + operation.size / bandwidth;
  operation.due = later(time, later(operations_free_at, bytes_free_at)) + latency;
  pthread_mutex_lock(&lock);
  queue[tail++ % QUEUE_LENGTH] = operation;
  pthread_cond_signal(&arrived);
  pthread_mutex_unlock(&lock);
}

static void *respond(void *unused) {
  static char bytes[READ_BYTES_MAX];
  prctl(PR_SET_TIMERSLACK, 1000);
  for (;;) {
    pthread_mutex_lock(&lock);
    while (head == tail) pthread_cond_wait(&arrived, &lock);
    struct operation next = queue[head++ % QUEUE_LENGTH];
    pthread_mutex_unlock(&lock);

    double wait = next.due - now();
    if (wait > 0) usleep(wait * 1e6);
    if (!next.is_read) {
      fuse_reply_write(next.request, next.size);
    } else if (pread(backing, bytes, next.size, next.position) == (ssize_t)next.size) {
      fuse_reply_buf(next.request, bytes, next.size);
    } else {
      fuse_reply_err(next.request, EIO);
    }
  }
  return unused;
}

static void on_init(void *unused, struct fuse_conn_info *connection) {
  connection->max_background = connection->congestion_threshold = IN_FLIGHT_MAX;
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *file) {
  struct stat status;
  fstat(backing, &status);
  fuse_reply_attr(request, &status, 1e6);
}

static void on_read(fuse_req_t request, fuse_ino_t inode, size_t size, off_t position, struct fuse_file_info *file) {
  delay((struct operation){.request = request, .size = size, .position = position, .is_read = true});
}

static void on_write(fuse_req_t request, fuse_ino_t inode, const char *bytes, size_t size, off_t position, struct fuse_file_info *file) {
  if (pwrite(backing, bytes, size, position) == (ssize_t)size) {
    delay((struct operation){.request = request, .size = size, .position = position});
  } else {
    fuse_reply_err(request, EIO);
  }
}

int main(int argc, char **argv) {
  if (argc != 6 || (backing = open(argv[2], O_RDWR)) < 0) return 2;
  latency = atof(argv[3]) / 1e6;
  iops = atof(argv[4]);
  bandwidth = atof(argv[5]) * (1 << 20);

  struct fuse_lowlevel_ops operations = {.init = on_init, .getattr = on_getattr, .read = on_read, .write = on_write};
  struct fuse_args arguments = FUSE_ARGS_INIT(1, argv);
  struct fuse_session *server = fuse_session_new(&arguments, &operations, sizeof operations, 0);
  if (!server || fuse_session_mount(server, argv[1])) return 1;
  pthread_t thread;
  if (pthread_create(&thread, NULL, respond, NULL)) return 1;
  return fuse_session_loop(server);
}
