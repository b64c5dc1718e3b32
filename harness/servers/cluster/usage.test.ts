import { expect, test } from 'vitest';
import { SERVER_KEYS as LOCK_KEYS } from '../../../impl/main/lock/serverOptions.ts';
import { SERVER_KEYS as REPLICA_KEYS } from '../../../impl/main/rsl/serverOptions.ts';
import { SERVER_KEYS as TABLE_KEYS } from '../../../impl/main/sht/serverOptions.ts';
import { COMMANDS } from '../../../impl/resp/commands.ts';
import { CONDITIONS, MANAGEMENT, REQUESTS } from '../../../spec/apps/storeMessages.ts';
import { FAULT_KINDS } from '../../programs/scenario.ts';
import { Random } from '../../simulator/random.ts';
import { allowOption } from './access.ts';
import { DEPLOYMENTS } from './deployments.ts';
import { EPISODE_MS } from './scenario.ts';
import { limitOptions, localOptions } from './serverOptions.ts';
import { randomWorkload } from './workloads.ts';

const scenariosOf = (name) =>
  Array.from({ length: 240 }, (_, seed) =>
    randomWorkload(new Random(seed), DEPLOYMENTS[name], {
      kinds: FAULT_KINDS,
      duration: EPISODE_MS,
    }),
  );

const STORE = scenariosOf('store');
const CALLS = STORE.flatMap(({ calls }) => calls);
const ACTIONS = CALLS.flatMap(({ action }) => action ?? []);
const SEQUENCES = ACTIONS.flatMap(({ commands }) =>
  commands ? [commands.map(([name]) => name)] : [],
);

function unused(all, used) {
  const names = new Set(used);
  return all.filter((name) => !names.has(name));
}

test('clients send every Redis command; add a new one to sessions/randomActions.ts and to the model', () => {
  const outside = SEQUENCES.flatMap((names) =>
    names
      .join()
      .replace(/(?<=MULTI).*/, '')
      .split(','),
  );
  expect(unused([...COMMANDS.keys()], outside)).toEqual([]);
});

test('transactions contain every command that can be queued', () => {
  const queued = [...COMMANDS].flatMap(([name, { isQueued }]) => (isQueued ? name : []));
  const inside = SEQUENCES.flatMap(
    (names) => /MULTI,(.*),EXEC/.exec(names.join())?.[1].split(',') ?? [],
  );
  expect(unused(queued, inside)).toEqual([]);
});

/** The requests that servers and libraries send by themselves, by the call that needs them. */
const SENT_FOR = {
  lock: ['batch', 'enqueue', 'dequeue', 'turn'],
  expire: ['upgrade', 'tick'],
  grant: ['enrol'],
  set: ['each'],
  restore: ['bumpRevision'],
  swap: ['read', 'revisionOf', 'revision'],
  cache: ['readRange', 'commits'],
  deletePrefix: ['deletePrefix'],
  expireAt: ['expireAt', 'wallTick', 'expireOverdue'],
};

test('clients use every request and condition of the store; add a new one to sessions/actions.ts', () => {
  const types = ACTIONS.flatMap((action) => [action, ...(action.conditions ?? [])]).map(
    ({ type }) => type,
  );
  const indirect = [...types, ...CALLS.map(({ op, library }) => library?.op ?? op)].flatMap(
    (name) => SENT_FOR[name] ?? [],
  );
  const all = Object.keys({ ...REQUESTS, ...MANAGEMENT, ...CONDITIONS });
  expect(unused(all, [...types, ...indirect])).toEqual([]);
});

const UNUSED_OPTIONS = {
  acceptreplay: "it is only for a user's service",
  checksums: 'it only turns off a check that the audit relies on',
  comparestates: 'it only turns off a part of that check',
  compatible: 'it excludes data=; host campaigns have --compatible',
  overwrite: 'it would discard a trace that the checker needs',
  storeversion: 'it only delays an upgrade, as a server of the last release does',
};

/** `rsl-admin replace` prints `restored=` for a server that joins a restored service. */
function optionsOf({ setup, calls }) {
  const tasks = calls.map(({ op }) => op).join();
  return [
    ...[setup.option, ...(setup.tuning ?? []), ...limitOptions(setup.limits)],
    ...localOptions(setup, 'Main', ['resp', 'http']),
    ...allowOption(setup),
    ...[/restore/.test(tasks) ? 'restore' : '', /restore.*replace/.test(tasks) ? 'restored' : ''],
  ].map((option) => option.replace(/=.*/, ''));
}

test.for([
  ['store', REPLICA_KEYS],
  ['sht', TABLE_KEYS],
  ['lock', LOCK_KEYS],
])('servers of %s get every option; add a new one to serverOptions.ts', ([name, keys]) => {
  // All servers share the code of the Redis port.
  const shared = STORE.flatMap(optionsOf).filter((key) => key.startsWith('resp'));
  const used = [...shared, ...(name === 'store' ? STORE : scenariosOf(name)).flatMap(optionsOf)];
  expect(unused(keys, used).sort()).toEqual(
    Object.keys(UNUSED_OPTIONS).filter((key) => keys.includes(key)),
  );
});
