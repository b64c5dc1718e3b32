import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT } from '../../../protocol/sht/configuration.ts';
import { disabledByClauseKey } from '../../search/campaign/coverage.ts';
import { shtProtocolCampaign } from './campaign.ts';
import { CLAUSES, clausesFor, EXEMPT } from './clauses.ts';
import type { ShtConfig } from './configuration.ts';

describe('the clauses of guards', () => {
  test('are exempt only if there is such a clause', () => {
    for (const { clause, action } of EXEMPT) {
      const concerned = Object.entries(CLAUSES).filter(([name]) => name === (action ?? name));
      expect(concerned.some(([, all]) => (all as readonly string[]).includes(clause))).toBe(true);
    }
  });

  test('are exempt in some configurations, and not in others', () => {
    const shape: ShtConfig = {
      hosts: 3,
      clients: 2,
      keys: 4,
      administrators: false,
      parameters: { ...DEFAULT, maxValueBytes: 6 },
    };
    const having = (parameters: object) => ({
      ...shape,
      parameters: { ...shape.parameters, ...parameters },
    });
    expect(clausesFor(shape)['hearAck']).toHaveLength(3);
    expect(clausesFor(having(COMPATIBLE))['hearAck']).toHaveLength(2);
    expect(clausesFor(shape)['set']).toHaveLength(4);
    expect(clausesFor(having({ maxValueBytes: 9_999 }))['set']).toHaveLength(3);
    expect(clausesFor(having({ maxSeqno: 9 }))['set']).toHaveLength(5);
    expect(clausesFor(having({ maxDelegations: 9 }))['adopt']).toHaveLength(4);
    expect(clausesFor({ ...shape, hosts: 1 })['resend']).toHaveLength(1);
    expect(clausesFor(shape)['refuse']).toHaveLength(3);
    expect(clausesFor(having(COMPATIBLE))['refuse']).toEqual([]);
  });

  test('that are exempt never refuse, and nothing does that is not known', () => {
    let seen = 0;
    for (const { config, plan } of fc.sample(shtProtocolCampaign.shapes({}), {
      seed: 2,
      numRuns: 60,
    })) {
      const expected = Object.entries(clausesFor(config)).flatMap(([action, clauses]) =>
        clauses.map((clause) => disabledByClauseKey(action, clause)),
      );
      const { clauses } = shtProtocolCampaign.behaviours(config).run(plan);
      const refused = Object.keys(clauses).filter((name) => clauses[name] !== 0);
      // The original believes every acknowledgement, also of the last number that there is.
      const isKnown = (name: string) =>
        expected.includes(name)
        || (config.parameters.compatible
          && name.endsWith('a sequence number is left for the reply'));
      expect(refused.filter((name) => !isKnown(name))).toEqual([]);
      seen += refused.length;
    }
    expect(seen).toBeGreaterThan(60 * 20);
  });
});
