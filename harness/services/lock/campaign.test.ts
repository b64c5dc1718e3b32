import { isDeepStrictEqual as equals } from 'node:util';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { DEFAULT_OPTIONS } from '../../../impl/lock/host.ts';
import { lockHostCampaign } from './campaign.ts';

test('campaigns on the lock include the default server options', () => {
  const configs = fc.sample(lockHostCampaign.shapes({}), 500).map(({ config }) => config);
  const withDefaults = configs.filter(({ hosts: _, durable: __, ...options }) =>
    equals(options, DEFAULT_OPTIONS),
  );
  expect(withDefaults.length).toBeGreaterThan(20);
});
