import { expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import { lockProtocol } from '../../harness/services/lock/hosts.ts';
import { SAFE_VARIANTS } from '../../harness/services/lock/mistakes.ts';

const CONFIG = { hosts: 3, maxEpoch: 9, retryPeriod: 100, compatible: false, hold: 20 };

test.each(SAFE_VARIANTS)('the monitor allows a protocol that %s', (_, change) => {
  for (const seed of [1, 2, 3, 4]) {
    const { refinement, ...service } = lockProtocol(CONFIG);
    const changed = { ...refinement, protocol: change(refinement.protocol) };
    expect(() => simulate({ ...service, refinement: changed }, seed, 400)).not.toThrow();
  }
});
