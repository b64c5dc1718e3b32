/* Random numbers from the seed. Each task has its own sequence, by SplitMix64. */
#include "lockstep.h"
#include <sys/random.h>

static PER_THREAD uint64_t state;

void seed_random(uint64_t seed) { state = seed << 32; }

void fill_random(void *bytes, size_t count) {
  for (unsigned char *next = bytes; count > 0; count--) {
    uint64_t mixed = state += 0x9e3779b97f4a7c15;
    mixed = (mixed ^ mixed >> 30) * 0xbf58476d1ce4e5b9;
    mixed = (mixed ^ mixed >> 27) * 0x94d049bb133111eb;
    *next++ = mixed ^ mixed >> 31;
  }
}

ssize_t getrandom(void *bytes, size_t count, unsigned flags) {
  fill_random(bytes, count);
  return count;
}

int getentropy(void *bytes, size_t count) {
  fill_random(bytes, count);
  return 0;
}

/* OpenSSL's generator, which would mix in addresses and the real pid. */

int RAND_bytes(unsigned char *bytes, int count) {
  fill_random(bytes, count);
  return 1;
}

int RAND_priv_bytes(unsigned char *bytes, int count) { return RAND_bytes(bytes, count); }
int RAND_status(void) { return 1; }
int RAND_poll(void) { return 1; }
