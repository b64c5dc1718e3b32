import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../dev/testing/pages.ts';
import { projectWith, simulate } from '../dev/testing/programs.ts';

function linesOf(source, rareResults) {
  const description = { programs: { app: { run: './app.js', exit: 'done' } } };
  const folder = projectWith({ 'app.js': source });
  const { lines, violation } = simulate(folder, description, [], 1, rareResults);
  expect(violation).toBeUndefined();
  return lines;
}

test("a late write returns false, and reads the caller's buffer when it completes", () => {
  const source = `
    import { connect, createServer } from 'node:net';
    createServer(async (socket) => {
      const text = (await socket.toArray()).join('');
      console.log(text.length, text.at(-1));
    }).listen(80);
    const socket = connect(80, '127.0.0.1', () => {
      const bytes = Buffer.alloc(200, 'a');
      if (socket.write(bytes)) socket.end();
      else socket.once('drain', () => socket.end('', () => console.log('drained')));
      bytes.fill('b');
    });`;
  expect(linesOf(source, { lateSocketWrite: 1 })).toEqual(['app: drained', 'app: 200 b']);
  expect(linesOf(source)).toEqual(['app: 200 a']);
});

test('every renewal changes a lease, although all reads and writes are short', () => {
  const source = `
    import { Lease, LEASE_TIMES, readLease } from '${join(ROOT, 'dist/impl/storage/lease.js')}';
    const lease = new Lease('lease', { machine: 'm', system: 's' }, { ...LEASE_TIMES, trustedMs: 0 });
    const print = () => console.log(JSON.parse(readLease('lease')).renewals);
    lease.require();
    print();
    setTimeout(print, 1.5 * LEASE_TIMES.renewalMs);`;
  expect(linesOf(source, { shortFileRead: 1, shortFileWrite: 1 })).toEqual(['app: 2', 'app: 3']);
});
