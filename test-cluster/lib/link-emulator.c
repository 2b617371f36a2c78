// A wide-area link between two TAP devices, for kernels without netem. test-cluster/link builds and runs it.
//
//   link-emulator set FILE [KEY=NUMBER...]   replaces the link's settings
//   link-emulator run FILE UP DOWN           creates the two devices, and forwards frames between them
//   link-emulator stats FILE                 prints the link's counters
//
// The commands share FILE as memory, so settings hold as soon as `set` returns, also for frames on their way.
//
// In each direction a frame (1) waits in a queue, unless that is full, (2) is sent at the link's rate, and (3) arrives
// half a round trip later, unless it is lost. Frames keep their order.
//
// The kernel passes single frames with checksums, as on a wire. The exception is a link of at least FAST Mbit/s both
// ways without loss, where those would take a whole CPU. It passes up to 64 KiB of plain TCP as one frame, as from a
// card that segments (TSO) to one that coalesces (GRO), and counts the headers of all segments. A tunnel's frames stay
// single.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define TICK 200e-6          // seconds between the turns of a busy link; a wakeup per frame costs more than the frame
#define LATE 2e-3            // seconds after which a frame counts as late
#define MAX_SLEEP 0.05       // seconds until held frames follow new settings, if no other frame comes
#define FAST 500             // Mbit/s, at which 64 KiB take a millisecond
#define BATCH 128            // frames that one turn reads from a device
#define MAX_HELD (128 << 20) // bytes in one direction

enum setting { UP, DOWN, RTT, JITTER, LOSS, QUEUE, SETTINGS }; // the first two also index the directions
static const char *const KEYS[] = {"up", "down", "rtt", "jitter", "loss", "queue"};

enum counter { FRAMES, BYTES, LOST, QUEUE_DROPS, LATE_FRAMES, MEMORY_DROPS, COUNTERS };
static const char *const NAMES[] = {"frames", "bytes", "lost", "queue_drops", "late", "memory_drops"};

static volatile struct shared {
  double settings[SETTINGS];
  unsigned long long counters[2][COUNTERS];
} *shared;

struct frame {
  struct frame *next;
  double time; // when it entered the queue; later, when it was sent plus its jitter
  size_t length; // on the wire
  size_t size;
  char bytes[]; // a struct virtio_net_hdr, and the frame
};

struct fifo {
  struct frame *first, *last;
  size_t bytes;
};

struct direction {
  int index, from, to;
  struct fifo queue, wire;
  double last_sent;
};

static double clock_seconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec * 1e-9;
}

static double min(double a, double b) { return a < b ? a : b; }
static double max(double a, double b) { return a > b ? a : b; }

static void push(struct fifo *fifo, struct frame *frame) {
  frame->next = NULL;
  *(fifo->first ? &fifo->last->next : &fifo->first) = frame;
  fifo->last = frame;
  fifo->bytes += frame->length;
}

static struct frame *pop(struct fifo *fifo) {
  struct frame *frame = fifo->first;
  fifo->first = frame->next;
  fifo->bytes -= frame->length;
  return frame;
}

static void count(const struct direction *way, enum counter counter, size_t amount) {
  shared->counters[way->index][counter] += amount;
}

static size_t wire_length(const char *bytes, size_t size) {
  struct virtio_net_hdr offload;
  memcpy(&offload, bytes, sizeof offload);
  size_t length = size - sizeof offload;
  if (offload.gso_type == VIRTIO_NET_HDR_GSO_NONE) return length;
  unsigned char data_offset = bytes[sizeof offload + offload.csum_start + 12]; // RFC 9293, 3.1
  size_t headers = offload.csum_start + (data_offset >> 4) * 4;
  return length + (length - headers - 1) / offload.gso_size * headers;
}

// Step 1.
static void enqueue(struct direction *way, const char *bytes, size_t size, double now) {
  size_t length = wire_length(bytes, size);
  struct frame *frame;
  if (way->queue.first && way->queue.bytes + length > shared->settings[QUEUE] * 1000) {
    count(way, QUEUE_DROPS, 1);
  } else if (way->queue.bytes + way->wire.bytes > MAX_HELD || !(frame = malloc(sizeof *frame + size))) {
    count(way, MEMORY_DROPS, 1);
  } else {
    frame->time = now;
    frame->length = length;
    frame->size = size;
    memcpy(frame->bytes, bytes, size);
    push(&way->queue, frame);
  }
}

// Step 2. Returns when the next frame will have been sent.
static double transmit(struct direction *way, double now) {
  double bits_per_second = shared->settings[way->index] * 1e6;
  while (way->queue.first) {
    double sent = max(way->last_sent, way->queue.first->time);
    if (bits_per_second > 0) sent += way->queue.first->length * 8 / bits_per_second;
    if (sent > now) return sent;
    struct frame *frame = pop(&way->queue);
    way->last_sent = sent;
    frame->time = sent + drand48() * shared->settings[JITTER] / 1000;
    push(&way->wire, frame);
  }
  return now + MAX_SLEEP;
}

// Step 3. Returns when the next frame arrives.
static double deliver(struct direction *way, double now) {
  double delay = shared->settings[RTT] / 2000, held_until = 0;
  while (way->wire.first) {
    held_until = max(held_until, way->wire.first->time + delay); // jitter also delays the frames behind
    if (held_until > now) return held_until;
    struct frame *frame = pop(&way->wire);
    if (drand48() * 100 < shared->settings[LOSS]) {
      count(way, LOST, 1);
    } else if (write(way->to, frame->bytes, frame->size) > 0) {
      count(way, FRAMES, 1);
      count(way, BYTES, frame->length);
      count(way, LATE_FRAMES, now - held_until > LATE);
    }
    free(frame);
  }
  return now + MAX_SLEEP;
}

// Returns when the direction needs its next turn.
static double turn(struct direction *way) {
  static char bytes[1 << 17];
  double now = clock_seconds(), next = transmit(way, now);
  int frames = 0;
  for (ssize_t length; frames < BATCH && (length = read(way->from, bytes, sizeof bytes)) > 0; frames++) {
    enqueue(way, bytes, length, now = clock_seconds());
    next = transmit(way, now);
  }
  next = min(next, deliver(way, now));
  return frames == BATCH ? 0 : next;
}

static int create_tap(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int tap = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (tap < 0 || ioctl(tap, TUNSETIFF, &request)) err(1, "cannot create %s", name);
  return tap;
}

static unsigned wanted_offloads(void) {
  bool fast = min(shared->settings[UP], shared->settings[DOWN]) >= FAST && shared->settings[LOSS] == 0;
  return fast ? TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6 : 0;
}

static void run(const char *up_name, const char *down_name) {
  int up_tap = create_tap(up_name), down_tap = create_tap(down_name);
  struct direction up = {.index = UP, .from = up_tap, .to = down_tap};
  struct direction down = {.index = DOWN, .from = down_tap, .to = up_tap};
  struct pollfd taps[] = {{.fd = up_tap, .events = POLLIN}, {.fd = down_tap, .events = POLLIN}};
  // A real link does not wait for the CPUs of its nodes.
  if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 50})) warn("no realtime priority");
  srand48(clock_seconds() * 1e6);
  for (unsigned offloads = 0;;) {
    if (offloads != wanted_offloads()) {
      offloads = wanted_offloads();
      if (ioctl(up_tap, TUNSETOFFLOAD, offloads) || ioctl(down_tap, TUNSETOFFLOAD, offloads)) err(1, "offloads");
    }
    double next = turn(&up);
    next = min(next, turn(&down));
    if (next == 0) continue;
    double pause = next - clock_seconds();
    struct timespec timeout = {.tv_nsec = max(pause, TICK) * 1e9};
    bool idle = !up.queue.first && !up.wire.first && !down.queue.first && !down.wire.first;
    ppoll(taps, pause > TICK ? 2 : 0, idle ? NULL : &timeout, NULL);
    if ((taps[0].revents | taps[1].revents) & POLLERR) errx(1, "a device was deleted");
  }
}

static void parse(const char *word, double *settings) {
  size_t length = strcspn(word, "=");
  int key = 0;
  while (strlen(KEYS[key]) != length || strncmp(word, KEYS[key], length)) {
    if (++key == SETTINGS) errx(1, "unknown setting: %s (there are: rtt jitter loss up down queue)", word);
  }
  const char *number = word + length + (word[length] == '=');
  double limit = key == LOSS ? 100 : 1e6;
  char *end;
  settings[key] = strtod(number, &end);
  if (end == number || *end || !(settings[key] >= 0 && settings[key] <= limit)) {
    errx(1, "%s takes a number from 0 to %.0f, without a unit: %s", KEYS[key], limit, word);
  }
}

static void map(const char *path, int flags) {
  int file = open(path, O_RDWR | flags, 0600);
  if (file < 0 || ftruncate(file, sizeof *shared)) err(1, "%s", path);
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) err(1, "%s", path);
}

int main(int argc, char **argv) {
  if (argc >= 3 && !strcmp(argv[1], "set")) {
    double settings[SETTINGS] = {[QUEUE] = 256};
    for (int i = 3; i < argc; i++) parse(argv[i], settings);
    map(argv[2], O_CREAT);
    for (int key = 0; key < SETTINGS; key++) shared->settings[key] = settings[key];
  } else if (argc == 5 && !strcmp(argv[1], "run")) {
    map(argv[2], 0);
    run(argv[3], argv[4]);
  } else if (argc == 3 && !strcmp(argv[1], "stats")) {
    map(argv[2], 0);
    for (int way = UP; way <= DOWN; way++) {
      for (int i = 0; i < COUNTERS; i++) printf("%s_%s %llu\n", KEYS[way], NAMES[i], shared->counters[way][i]);
    }
  } else {
    errx(2, "usage: link-emulator set FILE [KEY=NUMBER...] | run FILE UP DOWN | stats FILE");
  }
}
