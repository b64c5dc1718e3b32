// @module-tag deep
import { expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import { SERVICES } from '../../harness/dev/testing/rsl/services.ts';
import { rslProtocol } from '../../harness/services/rsl/hosts.ts';
import { SAFE_VARIANTS } from '../../harness/services/rsl/mistakes.ts';

test.each(SAFE_VARIANTS)('the monitor allows a protocol that %s', (_, change) => {
  for (const config of SERVICES) {
    for (const seed of [1, 2]) {
      const { refinement, ...service } = rslProtocol(config);
      const changed = { ...refinement, protocol: change(refinement.protocol) };
      expect(() => simulate({ ...service, refinement: changed }, seed, 400)).not.toThrow();
    }
  }
});
