import { beforeEach, describe, expect, test } from 'vitest';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { TableCluster } from './testing/cluster.ts';

const directory = folderOfEachTest();
let service: TestService;

beforeEach(async () => {
  service = await TestService.create('IronSHT', directory, { administrators: 1 });
});

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

/** Longer than it takes to send something again that nobody acknowledges. */
const A_GOOD_WHILE = 1_000;

describe('three hosts over TLS, whose keys move all the while', () => {
  test('lose no key and leave nobody unanswered, whoever is paused', async () => {
    const table = await TableCluster.start(service);
    for (const paused of [2, 1, 3]) {
      await table.moved(3);
      table.server(paused).pause();
      // Others are about to hand it keys.
      await Promise.all([sleep(A_GOOD_WHILE), table.ordered()]);
      table.server(paused).resume();
      await table.callers.answered(5);
    }
    const outcome = await table.stop();
    await table.expectSound(outcome);
    // Ranges went in pieces, some of which were sent in vain at first; and clients followed them.
    const { moves, redirects } = outcome.callers;
    expect(outcome.summed('delegate')).toBeGreaterThan(moves);
    expect(outcome.summed('adopt')).toBe(outcome.summed('delegate'));
    expect(outcome.summed('keysAdopted')).toBe(outcome.summed('keysHandedOn'));
    expect(outcome.summed('keysHandedOn')).toBeGreaterThan(600);
    expect(outcome.summed('acceptAgain')).toBeGreaterThan(0);
    expect(outcome.summed('resent')).toBeGreaterThan(0);
    expect(redirects).toBeGreaterThan(20);
  });
});
