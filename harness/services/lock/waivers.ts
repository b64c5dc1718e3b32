/** # The checks that some behaviours of the lock skip */
import type { Waiver } from '../../simulator/waivers.ts';

export const LOCK_WAIVERS = {
  lostTransfer: {
    check: 'progress of the lock',
    when: 'no compatible host holds it at healing',
    reason: 'Compatible hosts never repeat a lost transfer. A lock that is held must go around.',
  },
  lastEpoch: {
    check: 'further progress of the lock',
    when: 'the last epoch is reached',
    reason: 'Its holder keeps the lock. Until then, the lock must move on.',
  },
} as const satisfies Readonly<Record<string, Waiver>>;
