import { expect, test } from 'vitest';
import { counter } from '../../spec/apps/counter.ts';
import { lock } from '../lock/host.ts';
import { DEFAULT as RSL_DEFAULT } from '../rsl/configuration.ts';
import { rsl } from '../rsl/rsl.ts';
import { DEFAULT as SHT_DEFAULT } from '../sht/configuration.ts';
import { sht } from '../sht/sht.ts';
import { PersistenceCheck } from './persistenceCheck.ts';

interface Host {
  readonly durable: number;
  readonly timer: number;
}

const restart = ({ durable }: Host): Host => ({ durable, timer: 0 });
const write = { name: 'write', persists: true };
const wait = { name: 'wait' };
const before = { durable: 1, timer: 1 };
const violation = { failed: 'an action that changes what a restart keeps declares it' };

test('an action that changes durable state must declare it', () => {
  const persistence = new PersistenceCheck({ actions: [write, wait], restart });
  expect(persistence.check('write', before, { durable: 2, timer: 1 })).toBeUndefined();
  expect(persistence.check('wait', before, { durable: 1, timer: 2 })).toBeUndefined();
  expect(persistence.check('wait', before, { durable: 2, timer: 1 })).toEqual(violation);
});

test('records whether a declaring action has changed durable state', () => {
  const persistence = new PersistenceCheck({ actions: [write, wait], restart });
  expect(persistence.check('write', before, { durable: 1, timer: 2 })).toBeUndefined();
  expect(persistence.seen).toEqual({ write: false });
  expect(persistence.check('write', before, { durable: 2, timer: 2 })).toBeUndefined();
  expect(persistence.seen).toEqual({ write: true });
});

test('every built-in protocol with restarts has declarations, so all are checked', () => {
  const hosts = ['a', 'b'];
  const timing = { maxEpoch: 9, retryPeriod: 1, compatible: false };
  const protocols = [
    lock(hosts, { ...timing, durable: true }),
    rsl(counter, hosts, RSL_DEFAULT),
    sht({ hosts, durable: true }, SHT_DEFAULT),
  ];
  for (const { actions, restart } of protocols) {
    expect(restart).toBeDefined();
    expect(actions.filter(({ persists }) => persists).length).toBeGreaterThan(1);
  }
});

test('the check is off without declarations or without restarts', () => {
  const next = { durable: 2, timer: 1 };
  const undeclared = new PersistenceCheck({ actions: [wait], restart });
  const withoutRestart = new PersistenceCheck({ actions: [write, wait] });
  expect([
    undeclared.check('wait', before, next),
    withoutRestart.check('wait', before, next),
  ]).toEqual([undefined, undefined]);
  expect([undeclared.seen, withoutRestart.seen]).toEqual([{}, {}]);
});
