import { describe, expect, test } from 'vitest';
import { behavioursOf } from '../../../campaign/behaviour/behaviour.ts';
import { decode, defineMessages, defineSystem, encode } from '../../../index.ts';
import { NO_FAULTS } from '../../../simulator/faults/faults.ts';
import { namesOf } from '../../../simulator/names.ts';
import { SystemInstance } from '../instance.ts';

const messages = defineMessages({
  beat: {},
  add: { id: 'number' },
  done: { id: 'number' },
  copy: { id: 'number', client: 'string' },
});

function violationOf(description, faults = {}) {
  const checked = defineSystem({ name: 'audited', hosts: 2, messages, ...description }).compiled;
  const behaviours = behavioursOf(new SystemInstance(checked, namesOf(2), {}).hosts());
  for (let seed = 1; seed <= 12; seed++) {
    const plan = { seed, steps: 80, faults: { ...NO_FAULTS, latency: 5, ...faults } };
    const { violation } = behaviours.run(plan);
    if (violation) return violation;
  }
  return undefined;
}

describe('a timer that messages restart, in a system without goals', () => {
  class Watcher {
    alarms = 0;
    periodMs = 400;
    constructor({ next }, isRestarted) {
      this.next = next;
      this.isRestarted = isRestarted;
    }
    start(world) {
      world.set('pulse', 100);
      this.watch(world);
    }
    watch(world) {
      world.set('watch', this.periodMs);
    }
    receive(_from, _bytes, world) {
      this.watch(world);
    }
    timer(name, world) {
      if (name === 'pulse') world.set('pulse', 100);
      else this.alarm(world);
      world.send(this.next, encode(messages, { type: 'beat' }));
    }
    alarm(world) {
      this.alarms++;
      this.watch(world);
    }
  }
  class Forgets extends Watcher {
    watch(world) {
      if (!this.isRestarted) super.watch(world);
    }
  }
  class Slow extends Watcher {
    periodMs = 3_000;
  }
  const violationWith = (Class, exact = []) =>
    violationOf(
      {
        initial({ set }) {
          set('pulse', 100);
          set('watch', 400);
          return { alarms: 0 };
        },
        durable: ['alarms'],
        timers: {
          pulse({ next, set, send }) {
            set('pulse', 100);
            send(next, { type: 'beat' });
          },
          watch({ state, next, set, send, update }) {
            set('watch', 400);
            update({ alarms: state.alarms + 1 });
            send(next, { type: 'beat' });
          },
        },
        on: { beat: ({ set }) => set('watch', 400) },
        invariants: { 'alarms are counted': ({ hosts }) => hosts[0].state.alarms >= 0 },
        implementation: {
          exact,
          create: (context, disk) => Object.assign(new Class(context, disk !== undefined), disk),
          state: ({ alarms }) => ({ alarms }),
        },
      },
      { restart: 0.02 },
    );

  const OVERDUE = 'the timer watch does not stay overdue';
  test.each([
    [Watcher, [], undefined],
    [Watcher, ['watch'], undefined],
    [Forgets, [], OVERDUE],
    [Forgets, { watch: false }, undefined],
    [Slow, [], undefined],
    [Slow, { watch: true }, OVERDUE],
  ])('%o with exact %o', (Class, exact, clause) => {
    expect(violationWith(Class, exact)?.clause).toBe(clause);
  });
});

describe('a lease', () => {
  const violationWith = (create) =>
    violationOf({
      initial: () => ({ isHeld: false }),
      timers: { expire: ({ update }) => update({ isHeld: false }) },
      on: {
        add({ state, message: { id }, from, set, send, update }) {
          if (!state.isHeld) set('expire', 50);
          update({ isHeld: true });
          send(from, { type: 'done', id });
        },
      },
      clients: CLIENTS,
      implementation: { create, state: ({ isHeld }) => ({ isHeld }) },
    });
  const reply = (from, bytes, world) =>
    world.send(from, encode(messages, { type: 'done', id: decode(messages, bytes).id }));

  test('may expire only when a packet needs it', () => {
    const create = () => ({
      isHeld: false,
      receive(...args) {
        this.isHeld = true;
        reply(...args);
      },
    });
    expect(violationWith(create)).toBeUndefined();
  });

  test('must keep expiring if it has a timer', () => {
    const create = () => ({
      isHeld: false,
      leases: 0,
      receive(from, bytes, world) {
        if (!this.isHeld && this.leases++ === 0) world.set('expire', 50);
        this.isHeld = true;
        reply(from, bytes, world);
      },
      timer() {
        this.isHeld = false;
      },
    });
    expect(violationWith(create)?.clause).toBe('the timer expire does not stay overdue');
  });
});

const CLIENTS = {
  sends: ['add'],
  request: ({ id }) => ({ type: 'add', id }),
  answers: (message, { id }) => message.type === 'done' && message.id === id,
  machine: { initial: 0, handle: (n, { id }) => ({ state: n, reply: { type: 'done', id } }) },
};

describe('a request that one host notes and the other answers', () => {
  /** `omits` gets the type of a message that the host receives or sends, and how often it has had that message. */
  const violationWith = (omits, exact = []) =>
    violationOf({
      initial: () => ({ last: '' }),
      on: {
        add({ message: { id }, from, next, send, update }) {
          update({ last: from + id });
          send(next, { type: 'copy', id, client: from });
        },
        copy: ({ message: { id, client }, send }) => send(client, { type: 'done', id }),
      },
      clients: CLIENTS,
      implementation: {
        exact,
        create: ({ next }) => ({
          last: '',
          counts: new Map(),
          packets: 0,
          keeps(type, key) {
            this.counts.set(type + key, (this.counts.get(type + key) ?? 0) + 1);
            return !omits(type, this.counts.get(type + key), this.packets);
          },
          receive(from, bytes, world) {
            const { type, id, client = from } = decode(messages, bytes);
            if (type === 'add') this.packets++;
            if (type === 'add' && !this.keeps('add', client + id)) return;
            if (type === 'add') this.last = from + id;
            const sent = type === 'add' ? { type: 'copy', id, client } : { type: 'done', id };
            if (this.keeps(sent.type, client + id))
              world.send(type === 'add' ? next : client, encode(messages, sent));
          },
        }),
        state: ({ last }) => ({ last }),
      },
    });
  const first = (omitted) => (type, count) => type === omitted && count === 1;

  test.each([
    ['done', 'omitted the send of done'],
    ['copy', 'omitted the send of copy'],
    ['add', 'ignored add'],
  ])('must not need a retry because the first %s is omitted', (type, deed) => {
    const { clause, message } = violationWith(first(type));
    expect(clause).toBe('a request needs no retry if nothing is lost');
    expect(message).toContain(deed);
    expect(violationWith(first(type), { [type]: false })).toBeUndefined();
  });

  test.each([2, 3])('may be shed if it is one in %d', (period) => {
    const sheds = (type, _, packets) => type === 'add' && packets % period === 0;
    expect(violationWith(sheds)).toBeUndefined();
  });
});
