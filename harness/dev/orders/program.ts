/** # Small random programs of callbacks, whose source runs in a real process and in the simulated world */
import type { Random } from '../../simulator/random.ts';

/** How each kind of task schedules its callback. */
const SCHEDULE = {
  timer1: (callback: string) => `setTimeout(${callback}, 1)`,
  timer2: (callback: string) => `setTimeout(${callback}, 2)`,
  immediate: (callback: string) => `setImmediate(${callback})`,
  tick: (callback: string) => `process.nextTick(${callback})`,
  promise: (callback: string) => `Promise.resolve().then(${callback})`,
  file: (callback: string) => `fs.stat('.', ${callback})`,
  hash: (callback: string) => `crypto.pbkdf2('a', 'b', 1, 8, 'sha1', ${callback})`,
  socket: (callback: string) => `send(${callback})`,
};

export type CallbackKind = keyof typeof SCHEDULE;
const KINDS = Object.keys(SCHEDULE) as CallbackKind[];

/** A callback that prints its index, and then schedules the tasks whose parent it is. Task 0 has no parent. */
export interface CallbackTask {
  readonly kind: CallbackKind;
  readonly parent: number | undefined;
}

export function generateProgram(random: Random, size: number): readonly CallbackTask[] {
  return Array.from({ length: size }, (_, index) =>
    index === 0
      ? {
          kind: random.pick<CallbackKind>(['timer1', 'immediate', 'file', 'socket']),
          parent: undefined,
        }
      : { kind: random.pick(KINDS), parent: random.happens(0.6) ? 0 : random.below(index) },
  );
}

/** The statement that schedules a task. */
export function formatTask(tasks: readonly CallbackTask[], index = 0): string {
  const children = tasks.flatMap(({ parent }, child) =>
    parent === index ? [formatTask(tasks, child)] : [],
  );
  const body = [`log(${index});`, ...children].join(' ');
  return `${SCHEDULE[(tasks[index] as CallbackTask).kind](`() => { ${body} }`)};`;
}

/**
 * Returns a module that runs the tasks repeatedly (first argument) and prints each distinct order. With a second
 * argument it sometimes busy-waits for a few milliseconds, as if it had been preempted.
 */
export const sourceOf = (tasks: readonly CallbackTask[]): string => `
import crypto from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';

const [, , repeats, stalls] = process.argv;
const server = net.createServer();
await once(server.listen(0, '127.0.0.1'), 'listening');
const writer = net.connect({ port: server.address().port, host: '127.0.0.1', noDelay: true });
const [[reader]] = await Promise.all([once(server, 'connection'), once(writer, 'connect')]);
const pending = [];
reader.on('data', ({ length }) => pending.splice(0, length).forEach((callback) => callback()));
const send = (callback) => { pending.push(callback); writer.write('x'); };
function stall() {
  for (const end = performance.now() + crypto.randomInt(300) / 100; performance.now() < end; );
}
const orders = new Set();
for (let left = Number(repeats); left > 0; left--) {
  const order = [];
  await new Promise((done) => {
    const log = (index) => {
      if (stalls && crypto.randomInt(100) < 15) stall();
      if (order.push(index) === ${tasks.length}) setImmediate(done);
    };
    ${formatTask(tasks)}
  });
  orders.add(order.join(' '));
}
console.log([...orders].join('\\n'));
process.exit();
`;
