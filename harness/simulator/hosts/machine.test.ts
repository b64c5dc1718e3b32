import { expect, test } from 'vitest';
import type { Storage } from '../../../impl/framework/durable.ts';
import type { Io } from '../../../impl/framework/io.ts';
import { Ledger } from '../../dev/testing/hosts/ledger.ts';
import { Random } from '../random.ts';
import { emptyMachineGoals, PLAIN_FAULT, randomMachineFault, SimulatedMachine } from './machine.ts';

/** Logs each packet it receives, and writes its own record in steps without a packet. */
class LoggingHost extends Ledger {
  readonly #storage: Storage;

  constructor(storage: Storage) {
    super();
    this.#storage = storage;
  }

  override step(io?: Io): string {
    const packet = io?.receive();
    const text = packet === undefined ? `own ${this.records.length}` : `${packet.bytes}`;
    if (packet === undefined) this.#storage.write([Buffer.from(text)]);
    this.records.push(text);
    if (this.#storage.isQuiet && this.#storage.isLong) this.#storage.save(this.chunks());
    return 'note';
  }
}

const ioOf = (text: string): Io => ({
  receive: () => ({ src: 'client', bytes: Buffer.from(text) }),
  readClock: () => 0,
  send() {},
});

test('a packet becomes ready once its record is on disk', () => {
  const machine = new SimulatedMachine(
    'a',
    (storage) => new LoggingHost(storage),
    () => {},
    emptyMachineGoals(),
  );
  machine.arrive({ src: 'client', bytes: Buffer.from('x') });
  expect([machine.isReady, machine.isBusy]).toEqual([false, false]);
  machine.endTurn();
  expect([machine.isReady, machine.isBusy]).toEqual([false, true]);
  machine.work();
  expect([machine.isReady, machine.isBusy]).toEqual([true, false]);
  const packet = machine.next();
  if (packet === undefined) throw new Error('it is not ready');
  machine.putBack(packet);
  expect([machine.isReady, machine.next(), machine.isReady]).toEqual([true, packet, false]);
});

test('a machine recovers the steps of its host plus the unfinished work that restart reports', () => {
  const goals = emptyMachineGoals();
  for (let seed = 0; seed < 60; seed++) {
    const random = new Random(seed);
    const machine = new SimulatedMachine(
      'a',
      (storage) => new LoggingHost(storage),
      () => {},
      goals,
    );
    let count = 0;
    for (let turn = 0; turn < 150; turn++) {
      const choice = random.below(10);
      if (choice < 4) machine.arrive({ src: 'client', bytes: Buffer.from(`packet ${count++}`) });
      else if (choice < 7) machine.work();
      else if (choice === 7 && random.happens(0.5)) {
        machine.injectFault(randomMachineFault(random, false, machine.hasWritten) ?? PLAIN_FAULT);
      }
      const { host } = machine;
      const isPacket = machine.isReady;
      let isTorn = false;
      // The host writes its own records only while no packet's record is being flushed.
      if (machine.stopped === undefined && (isPacket || (choice === 8 && !machine.isBusy))) {
        const packet = machine.next();
        machine.markReceived();
        try {
          host.step(packet && ioOf(`${packet.bytes}`));
        } catch {
          isTorn = true;
        }
      }
      machine.endTurn();
      if (machine.stopped === undefined) continue;
      const { packets, hasStep } = machine.restart();
      if (isTorn && hasStep) host.records.push(`own ${host.records.length}`);
      host.records.push(...packets.map(({ bytes }) => `${bytes}`));
      expect(machine.host.records).toEqual(host.records);
    }
  }
  expect(Object.entries(goals).filter(([, met]) => !met)).toEqual([]);
});
