/*
 * The lock protocol for spin, with the same states as `lockModel`. Epochs go around the ring, so a transfer and
 * its reply are identified by their epochs, and the highest epoch sent determines which were sent.
 */
bool held[HOSTS];
bool offering[HOSTS];
short epoch[HOSTS];
short transferred = 1;
short locked = 1;

/* The only epoch later than its own in which a host may hold the lock. */
#define NEXT (epoch[me] == 0 -> me + 1 : epoch[me] + HOSTS)

proctype host(byte me) {
end:
  do
  :: d_step { held[me] && epoch[me] < EPOCHS ->       /* grant */
       held[me] = false; offering[me] = true; transferred = epoch[me] + 1 }
  :: d_step { offering[me] -> skip }                  /* offer */
  :: d_step { !held[me] && NEXT <= transferred ->     /* accept */
       assert(NEXT == transferred);
       epoch[me] = NEXT; held[me] = true; offering[me] = false; locked = epoch[me] }
  :: d_step { epoch[me] > 1 -> skip }                 /* answer */
  :: d_step { offering[me] && locked > epoch[me] ->   /* confirm */
       offering[me] = false }
  od
}

init {
  byte me;
  atomic {
    held[0] = true; epoch[0] = 1;
    do
    :: me < HOSTS -> run host(me); me++
    :: else -> me = 0; break
    od
  }
}
