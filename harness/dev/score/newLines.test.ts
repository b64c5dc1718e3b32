import { expect, test } from 'vitest';
import { newLinesSince } from './newLines.ts';

const CODE = `function admit(queue, request, now) {
  if (queue.length >= queue.limit || request.deadline < now) return false;
  queue.bytes += request.bytes.length + HEADER;
  queue.items.push({ request, since: now });
  if (queue.items.length === 1) queue.timer.start(queue.delay * 2);
  log.debug('admitted', request.id, queue.items.length - 1);
  return queue.bytes < queue.maxBytes && !queue.isClosed;
}`;

const newLines = (source) => [...newLinesSince(`let a = 1;\n${CODE}\nlet b = 2;`)(source)];

test('moved, renamed, commented and reformatted code is not new', () => {
  const renamed = CODE.replaceAll('queue', 'inbox').replace('admitted', 'accepted');
  const formatted = renamed.replace(' return false;', " { // it's full\n return false;\n}");
  expect(newLines(`/** Admits\n * it. */\n${formatted}`)).toEqual([]);
  expect(newLines('let short = 2;')).toEqual([]);
});

test('an added or changed line is new', () => {
  const added = '/* two\nlines */ if (now > 5) throw new Error();\n  if (queue.items';
  expect(newLines(CODE.replace('if (queue.items', added))).toEqual([6]);
  expect(newLines(CODE.replace('=== 1', '>= 1'))).toEqual([5]);
});
