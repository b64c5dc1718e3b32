import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT } from '../../../protocol/rsl/configuration.ts';
import { disabledByClauseKey } from '../../search/campaign/coverage.ts';
import { rslProtocolCampaign } from './campaign.ts';
import { CLAUSES, clausesFor, EXEMPT } from './clauses.ts';
import type { RslConfig } from './configuration.ts';

describe('the clauses of guards', () => {
  test('are exempt only if there is such a clause', () => {
    for (const { clause, action } of EXEMPT) {
      const concerned = Object.entries(CLAUSES).filter(([name]) => name === (action ?? name));
      expect(concerned.some(([, all]) => (all as readonly string[]).includes(clause))).toBe(true);
    }
  });

  test('are exempt in some configurations, and not in others', () => {
    const shape: RslConfig = { replicas: 3, application: 'kv', clients: 2, parameters: DEFAULT };
    const settled = 'the request is not yet executed, or may be executed again';
    expect(clausesFor(shape)['receiveRequest']).toEqual([settled]);
    expect(clausesFor({ ...shape, parameters: COMPATIBLE })['receiveRequest']).toEqual([]);
    expect(clausesFor(shape)['changeView']).toHaveLength(1);
    const bounded = { ...shape, parameters: { ...DEFAULT, maxInteger: 5 } };
    expect(clausesFor(bounded)['changeView']).toHaveLength(2);
  });

  test('that are exempt never refuse, and nothing does that is not known', () => {
    let seen = 0;
    for (const { config, plan } of fc.sample(rslProtocolCampaign.shapes({}), {
      seed: 2,
      numRuns: 40,
    })) {
      const expected = Object.entries(clausesFor(config)).flatMap(([action, clauses]) =>
        clauses.map((clause) => disabledByClauseKey(action, clause)),
      );
      const { clauses } = rslProtocolCampaign.behaviours(config).run(plan);
      const refused = Object.keys(clauses).filter((name) => clauses[name] !== 0);
      expect(refused.filter((name) => !expected.includes(name))).toEqual([]);
      seen += refused.length;
    }
    expect(seen).toBeGreaterThan(40 * 20);
  });
});
