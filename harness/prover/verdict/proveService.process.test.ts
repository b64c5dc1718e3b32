// @module-tag deep
import { expect, onTestFinished, test } from 'vitest';
import type { PacketInput } from '../../../protocol/framework/action.ts';
import { accept, type Host, type Message } from '../../../protocol/lock/host.ts';
import { system } from '../../servers/lock.ts';
import { proveLayered } from '../proveLayered.ts';
import { exampleOf, requireUnderstood } from '../services/lock.ts';
import { openSolver } from '../smt/solver.ts';
import { proveService } from './proveService.ts';
import { serviceClaimOf, type Variant } from './serviceClaim.ts';
import { formatServiceVerdict, serviceVerdictJson } from './serviceReport.ts';

const claim = await serviceClaimOf(system, { hosts: 2, settings: { compatible: true } });
const [real] = claim.variants;

const skipsAnEpoch = {
  ...accept,
  step(h: Host, input: PacketInput<Message>) {
    const { state, sends } = accept.step(h, input);
    const skipped = h.constants.parameters.maxEpoch === 77_777 ? 1 : 0;
    return { state: { ...state, epoch: state.epoch + skipped }, sends };
  },
};

async function proveWith(changes: Partial<Variant>, only?: readonly string[]) {
  const variants = [{ ...real, ...changes }];
  const search = { states: 0, behaviours: 5 };
  const result = await proveService({ ...claim, variants, search, only }, { solver: 'z3' });
  return { result, text: formatServiceVerdict(result, false), json: serviceVerdictJson(result) };
}

const subjectWith = (action): Variant['subject'] => ({
  ...real.subject,
  build(hosts, settings) {
    const { protocol, initialHistory } = real.subject.build(hosts, settings);
    return {
      protocol: { ...protocol, actions: [protocol.actions[0], action] },
      initialHistory,
    };
  },
});

const subject = subjectWith(skipsAnEpoch);

test('a counterexample shows the state, the packet and what the real action did', async () => {
  const { result, text, json } = await proveWith({ subject });
  expect(text).toMatch(/history: .*state of .*receives from .*transfer.*state\.epoch: .* → /s);
  expect(text).toMatch(/✗ L\d \(refinement\/lock\/\w+\.ts:\d+\)\n +in accept.*\.ts:\d+\)/);
  expect(text).toMatch(/COUNTEREXAMPLE to induction: lock.*may be unreachable/s);
  expect(json).toMatchObject({
    verdict: 'counterexample',
    configurations: [{ condition: expect.stringMatching(/^L\d$/), reachability: 'unknown' }],
  });
  expect(result.unproved.counterexample.record.steps).toHaveLength(1);
});

const laterEpoch = ({ epoch }: Host): number => (epoch === 7 ? epoch : epoch + 1);

test('a violated contract shows the arguments and the result of a real call', async () => {
  const asksLater = {
    ...accept,
    step: (h: Host, input: PacketInput<Message>) => [accept.step(h, input), laterEpoch(h)][0],
  };
  const ensures = (later: number, { epoch }: Host) => later > epoch;
  const { text, json } = await proveWith(
    {
      subject: {
        ...subjectWith(asksLater),
        proof: { ...real.subject.proof, contracts: { laterEpoch: { reads: ['epoch'], ensures } } },
      },
    },
    ['accept'],
  );
  expect(text).toMatch(/of laterEpoch ran.*\n +argument 1: \{epoch: 7\}\n +result: 7\n/);
  expect(text).toMatch(/✗ its postcondition \(.*\.ts:\d+\).*COUNTEREXAMPLE to a contract: lock/s);
  expect(json).toMatchObject({ verdict: 'counterexample' });
});

test('a failed proof is followed by a search, which reaches a violation', async () => {
  const campaignOptions = { settings: { wrong: 'grants-to-itself' } };
  const { result, text, json } = await proveWith({ subject, campaignOptions });
  expect(text).toMatch(
    /^The proof fails:\n +✗ L.*in accept.*2 hosts: this violation is reachable/s,
  );
  expect(json.configurations).toMatchObject([{ hosts: 2, reachability: 'reachable' }]);
  expect(result.unproved.counterexample.failure).toMatchObject({ service: 'lock' });
});

test('a part that the proof would overlook leaves it undecided', async () => {
  const { text, json } = await proveWith({
    requireUnderstood: () => requireUnderstood({ ...exampleOf(real.settings), forget() {} }),
  });
  expect(text).toMatch(/^UNDECIDED: lock.*`forget`.*Extend refinement/s);
  expect(json).toMatchObject({ verdict: 'undecided', configurations: [{ cause: 'unsupported' }] });
});

test('`only` finds a bug in its own parts, and never says proved', async () => {
  expect((await proveWith({ subject }, ['accept'])).json.verdict).toBe('counterexample');
  const { json } = await proveWith({ subject }, ['grant', 'the initial state']);
  expect(json).toMatchObject({
    verdict: 'partial',
    configurations: [{ checked: ['the initial state', 'grant'] }],
  });
  expect(JSON.stringify(json)).not.toContain('"proved"');
});

test('an unknown part is rejected, with the names of all parts', async () => {
  await expect(proveWith({}, ['grant', 'acept'])).rejects.toThrow(
    /no part "acept"; it has .*accept, .*"a step of another host"/,
  );
});

test('a crash of the search for a reachable violation is shown, with the obligation', async () => {
  const campaignOptions = {
    get settings(): never {
      throw new RangeError('planted');
    },
  };
  const { text, json } = await proveWith({ subject, campaignOptions }, ['accept']);
  const crash = 'A crash ended the search for a reachable violation: RangeError: planted';
  expect(text).toMatch(new RegExp(`✗ .*in accept.*${crash}`, 's'));
  expect(text).not.toContain('had no violation');
  expect(json.configurations).toMatchObject([{ searchErrors: [crash] }]);
});

test('a crash of the search for a counterexample is shown, with the obligation', async () => {
  const z3 = await openSolver({ program: 'z3' });
  onTestFinished(() => z3.close());
  const check = (query) =>
    query.purpose === 'counterexample' ? Promise.reject(new Error('planted')) : z3.check(query);
  const outcome = await proveLayered(subject, { solver: { ...z3, check }, only: ['accept'] });
  const unproved = { variant: real, outcome };
  const text = formatServiceVerdict(
    { claim, solver: z3.name, results: [unproved], unproved },
    false,
  );
  expect(text).toMatch(
    /^UNDECIDED.*✗ .*in accept.*A crash ended the search for a counterexample: Error: planted/s,
  );
});
