import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { LibrarySettings } from '../search/campaign/clientLibrary.ts';
import type { Schedule } from '../search/campaign/schedule.ts';
import type { CampaignService } from '../search/campaign/services.ts';
import { rslHostCampaign } from '../services/rsl/campaign.ts';
import { shtHostCampaign } from '../services/sht/campaign.ts';

/** Behaviours in which programs use the client library. */
function behavioursOf<
  Shape extends { clientLibrary?: LibrarySettings | undefined },
  Settings extends object,
>(campaign: CampaignService<Shape, Settings>) {
  return fc
    .sample(campaign.shapes({ hosts: 3, steps: 100 }), { seed: 1, numRuns: 100 })
    .filter(({ config }) => config.clientLibrary !== undefined)
    .slice(0, 2)
    .map(({ config, plan }) => ({ behaviours: campaign.behaviours(config), plan }));
}

describe.each([
  ['replicas', behavioursOf(rslHostCampaign)],
  ['the hash table', behavioursOf(shtHostCampaign)],
])('programs that use %s through the client library', (_, found) => {
  test('are in some behaviours, and do the same for the same plan', () => {
    expect(found).toHaveLength(2);
    let calls = 0;
    for (const { behaviours, plan } of found) {
      const [one, other] = [0, 1].map(() => behaviours.run(plan, { digest: true }));
      expect(one?.refusal).toBeUndefined();
      expect(one?.promise).not.toBe('undecided');
      expect(other?.digest).toBe(one?.digest);
      calls += one?.testimony?.calls ?? 0;
    }
    expect(calls).toBeGreaterThan(10);
  });

  test('do the same again from a schedule, on paper, too', () => {
    for (const { behaviours, plan: drawn } of found) {
      // Clocks are also set back between two steps of a program.
      const plan = { ...drawn, faults: { ...drawn.faults, jump: 0.3 } };
      const { schedule, story } = behaviours.run(plan, { schedule: true, story: true });
      const paper: Schedule = JSON.parse(JSON.stringify(schedule));
      const again = behaviours.replay(paper, { schedule: true, story: true });
      expect(again.refusal).toBeUndefined();
      expect(again.story).toEqual(story);
      expect(again.schedule).toEqual(schedule);
    }
  });

  test('pass over what makes no sense in a schedule', () => {
    const events = [
      { step: '01', clock: 0, action: 'calls', choice: { request: 'text', timeout: 1 } },
      { step: '01', clock: 0, action: 'calls' },
      { step: '01', clock: 0, action: 'connects', choice: 'nobody' },
      { step: '01', clock: 0, action: 'aborts' },
      { step: '01', clock: 0, action: 'dances' },
      { step: '01', clock: 0, receives: { src: 'a0', back: 0 } },
    ];
    const replayed = found[0]?.behaviours.replay({ events });
    expect(replayed?.refusal).toBeUndefined();
    expect(replayed?.testimony?.calls).toBe(0);
  });
});
