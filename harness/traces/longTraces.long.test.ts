import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { decode, encode } from '../../impl/framework/messageBytes.ts';
import { mapRequest, recordCalls } from '../dev/testing/hosts/recordedCalls.ts';
import { testFolder } from '../dev/testing/testFolder.ts';
import viewstamped from '../examples/viewstamped.ts';
import viewstampedHost from '../examples/viewstampedHost.ts';
import { compile } from '../models/compile/compile.ts';
import { serverDefinitionOf, traceOf } from '../models/serve/serving.ts';
import { checkTracesOf } from './checkTraces.ts';
import { LiveCheck } from './monitor/liveCheck.ts';
import { describeReport, verdictOf } from './report.ts';

const folder = testFolder();
const { messages, clients } = viewstamped.description;

const servicesOf = (system) => ({ [serverDefinitionOf(system).serviceType]: traceOf(system) });

function check(description, load) {
  const system = compile(description);
  const paths = recordCalls(system, folder, { clients: 64, request: mapRequest, ...load });
  return checkTracesOf(servicesOf(system), paths);
}

test('the traces of 64 clients of Viewstamped Replication are legal, through view changes', () => {
  const report = check(viewstampedHost.description, { calls: 900, outages: [300, 600] });
  expect(report.actions.doViewChange).toBeGreaterThan(0);
  expect(describeReport(report)).toMatch(/^LEGAL/);
});

const WRONG = 500;
/** The call `WRONG` writes a key of its own, which is also written long before and read later. */
const request = (id, call, random) => {
  const value = { 0: 'old', [WRONG]: 'new' }[call];
  const isOwn = value !== undefined || call === WRONG + 150;
  return isOwn ? { type: 'request', id, key: 'own', value } : mapRequest(id, call, random);
};

const lastWrite = (log, key) =>
  log.findLast((entry) => entry.key === key && entry.value !== undefined)?.value;

/** Each host answers alone, in batches and in reverse order. The model copies its log, and reads all of it. */
function logged({ read = lastWrite, entryOf = (entry) => entry, invariants = {}, toModel } = {}) {
  const repliesTo = (log, answered) =>
    log
      .slice(answered)
      .map(({ client, id, key }, offset) => {
        const value = read(log.slice(0, answered + offset), key);
        return [client, { type: 'reply', id, value }];
      })
      .reverse();
  const create = () => ({
    log: [],
    answered: 0,
    queue: [],
    receive(client, bytes) {
      const { type: _, ...fields } = decode(messages, bytes);
      this.queue.push(entryOf({ client, ...fields }));
    },
    act(world) {
      if (this.queue.length === 0) return undefined;
      this.log.push(...this.queue.splice(0));
      for (const [client, reply] of repliesTo(this.log, this.answered))
        world.send(client, encode(messages, reply));
      this.answered = this.log.length;
      return 'batch';
    },
  });
  return {
    name: 'logged',
    hosts: 3,
    messages,
    clients,
    initial: () => ({ log: [], answered: 0 }),
    on: {
      request: ({ state, message: { type: _, ...fields }, from, update }) =>
        update({ log: [...state.log, entryOf({ client: from, ...fields })] }),
    },
    actions: {
      answer({ state: { log, answered }, send, update }) {
        for (const [client, reply] of repliesTo(log, answered)) send(client, reply);
        update({ answered: log.length });
      },
    },
    spec: {
      view: ({ hosts: [{ state }] }) => state.log.slice(0, state.answered),
      next: { 'it grows': (before, after) => before.every(({ id }, i) => after[i].id === id) },
    },
    invariants,
    implementation: {
      create,
      state: ({ log, answered }) => ({ log, answered }),
      ...(toModel && { toModel }),
    },
  };
}

const LOAD = { calls: WRONG + 250, request };

test.each([
  ['no `toModel`', undefined],
  ['a `toModel` that clones the state', (state) => structuredClone(state)],
])('a model that copies its log is legal, with %s', (_, toModel) => {
  expect(verdictOf(check(logged({ toModel }), { ...LOAD, calls: 330 }))).toBe('legal');
});

const STALE = { read: (log, key) => lastWrite(key === 'own' ? log.slice(0, WRONG) : log, key) };

test.each([
  ['a stale read', STALE, /reply .*value: "old".*\n +after .*value: "new".*\n +possible .*"new"/],
  [
    'a lost write',
    { entryOf: (entry) => (entry.value === 'new' ? { ...entry, value: undefined } : entry) },
    /reply .*value: "old"/,
  ],
  [
    'a wrong reply',
    { read: (log, key) => (log.length === WRONG + 1 ? 'junk' : lastWrite(log, key)) },
    /reply .*value: "junk"/,
  ],
  [
    'an invariant that fails for one step of a batch',
    { invariants: { planted: ({ hosts }) => hosts[0].state.log.at(-1)?.value !== 'new' } },
    /✗ planted/,
  ],
])('%s late in a run with 64 clients is refused', (_, flaw, expected) => {
  expect(describeReport(check(logged(flaw), LOAD))).toMatch(expected);
});

test('the monitor refuses a stale read at the line that sent it, before the traces end', () => {
  const system = compile(logged(STALE));
  const paths = recordCalls(system, folder, { clients: 64, ...LOAD });
  const live = new LiveCheck(servicesOf(system), paths);
  live.advance(Number.POSITIVE_INFINITY);
  live.close();
  const line = readFileSync(live.violation.path, 'utf8').split('\n')[live.violation.line - 1];
  expect(line).toContain(Buffer.from('old').toString('hex'));
});
