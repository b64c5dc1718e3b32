// @module-tag deep
import { readFileSync } from 'node:fs';
import { afterAll, describe, expect, test } from 'vitest';
import type { Host, Message } from '../../../protocol/lock/host.ts';
import { changedSubject } from '../../dev/mutants/changedSubject.ts';
import { system } from '../../servers/lock.ts';
import { disables, editsGuard, editsRestart } from '../../simulator/mutation/protocolChanges.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import { prove } from '../prove.ts';
import { proveLayered } from '../proveLayered.ts';
import { openSolver } from '../smt/solver.ts';
import { proveService } from '../verdict/proveService.ts';
import { type ServiceClaim, serviceClaimOf } from '../verdict/serviceClaim.ts';
import { formatServiceVerdict, serviceVerdictJson } from '../verdict/serviceReport.ts';
import { confirmAndShrink } from './confirmation.ts';
import { derive } from './rules.ts';
import { proofOf } from './theorems.ts';

const claim = await serviceClaimOf(system, {});
const [, durable, compatible] = claim.variants;
const real = durable.subject;
const { liveness } = real;
const [[sentence, theorem]] = Object.entries(liveness.theorems);

const z3 = await openSolver({ program: 'z3' });
afterAll(() => z3.close());

async function verdictOn(subject: LayeredSubject, changes: Partial<ServiceClaim> = {}) {
  const result = await proveService(
    { ...claim, variants: [{ ...durable, subject }, compatible], property: 'liveness', ...changes },
    { solver: 'z3', effort: 0.2 },
  );
  const text = formatServiceVerdict(result, false);
  expect(text).not.toContain('PROVED');
  return { text, json: serviceVerdictJson(result) };
}

const neverGrants = changedSubject(real, disables('grant'));
const forgetsOffer = changedSubject(
  real,
  editsRestart<Host, Message>(() => ({ offeredAt: undefined })),
);
const stopsOffering = changedSubject(
  real,
  editsGuard<Host, Message>(
    'offer',
    (host, _, isEnabled) => isEnabled && host.offeredAt !== 77_777,
  ),
);

describe('a failed line', () => {
  test('shows the false clause of a guard, and that all modes are safe', async () => {
    const { text, json } = await verdictOn(stopsOffering, { property: undefined });
    expect(text).toMatch(/^Safety holds with durable hosts, compatible hosts\./);
    expect(text).toMatch(/offeredAt: 77777.*real guards ran.*offer: the action is allowed/s);
    expect(text).toMatch(
      /Theorem: every epoch.*✗ that host offers.*guard of offer \(protocol.*:\d+\)/s,
    );
    expect(json).not.toHaveProperty('liveness');
    expect(json).toMatchObject({
      verdict: 'counterexample',
      isSafetyProved: true,
      configurations: [{ property: 'liveness' }, { verdict: 'proved', checksLiveness: false }],
    });
  });

  test('shows what the real action did, and where the line stands', async () => {
    const { text, json } = await verdictOn(forgetsOffer);
    expect(text).toMatch(/real code of restart ran.*state\.offeredAt: .* → /s);
    const [, file, line] = /✗ so nothing ends the offer.*\((.*):(\d+)\)/.exec(text);
    expect(readFileSync(file, 'utf8').split('\n')[Number(line) - 1]).toContain('so nothing ends');
    expect(text).not.toContain('Safety holds');
    expect(json.isSafetyProved).toBe(false);
  });

  test('has no counterexample if the solver merely gives up', async () => {
    const check = (query) =>
      z3.check(query.label.includes('grant is enabled') ? { ...query, script: '' } : query);
    const outcome = await proveLayered(real, { solver: { ...z3, check }, property: 'liveness' });
    expect(outcome).toMatchObject({
      cause: 'unproved',
      obligation: { part: 'the guard of grant' },
    });
    expect(outcome).not.toHaveProperty('searchErrors');
  });

  test('needs true premises and a false goal in Node', () => {
    const { obligations } = derive(liveness, sentence, proofOf(liveness, sentence));
    const { goal, ...rest } = obligations.find(({ demands }) => demands === 'grant is enabled');
    const settings = { maxEpoch: 5, retryPeriod: 1 };
    const candidate = {
      hosts: ['a'],
      host: 'a',
      settings,
      hostSettings: settings,
      restartSettings: settings,
      state: {},
      history: {},
      packet: undefined,
      now: 0,
      choice: undefined,
      live: [true],
      values: [],
    };
    const confirm = (subject: LayeredSubject, premise: boolean) => {
      const known = { states: [{ ...goal, holds: () => premise }], steps: [], packets: [] };
      const obligation = { ...rest, goal, known, given: [] };
      return confirmAndShrink(subject, { obligation, failed: {} } as never, candidate);
    };
    expect(confirm(neverGrants, true)).toHaveProperty('disabled.grant');
    expect(confirm(neverGrants, false)).toBeUndefined();
    expect(confirm(real, true)).toBeUndefined();
  });
});

const assumesFalse = {
  ...theorem,
  assumes: { ...theorem.assumes, wrong: { state: ({ epoch }) => epoch > epoch + 1 } },
};

test.each([
  ['a renamed action', { fairness: { grants: { actions: ['give'] } } }, /malformed.*names `give`/s],
  ['a missing proof', { proofs: {} }, /exactly one proof/],
  ['an empty proof', { proofs: { [sentence]: {} } }, /ends without a contradiction/],
  ['a false assumption', { theorems: { [sentence]: assumesFalse } }, /contradict.*"every epoch/s],
])('%s is named', async (_, changes, expected) => {
  const { text } = await verdictOn({ ...real, liveness: { ...liveness, ...changes } });
  expect(text).toMatch(/^UNDECIDED: lock, durable hosts, liveness: /);
  expect(text).toMatch(expected);
});

test.each([
  ['offer', 'counterexample'],
  ['grant', 'partial'],
  ['the holder accepts the lock', 'counterexample'],
  ['it has a holder', 'partial'],
])('`only` selects "%s"', async (name, verdict) => {
  expect((await verdictOn(stopsOffering, { only: [name] })).json.verdict).toBe(verdict);
});

test('one property alone is not the whole proof', async () => {
  const options = { settings: { durable: true }, solver: 'z3' };
  expect(await prove(system, { ...options, property: 'liveness' })).toMatch(
    /^Theorems of liveness.*\nPARTIAL: lock: .*safety proof, which was not checked/s,
  );
  const safe = await prove(system, { ...options, property: 'safety' });
  expect(safe).toMatch(/Only tested.*liveness.*\nPROVED: lock, durable hosts, safety only/s);
  expect(safe).not.toContain('every epoch begins');
});

test('a property that the system lacks is rejected', async () => {
  await expect(prove(system, { property: 'speed' as never })).rejects.toThrow('safety, liveness');
  await expect(
    prove(system, { property: 'liveness', settings: { compatible: true } }),
  ).rejects.toThrow('no theorem of liveness with compatible hosts');
});
