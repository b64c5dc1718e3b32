import { expect, test } from 'vitest';
import { exampleOf, lockSubjects, requireUnderstood } from './lock.ts';

const holds = () => true;
const lock = exampleOf({ compatible: false, durable: true });
const [grant] = lock.protocol.actions;

test.each(lockSubjects)('the proof understands all parts of $name', ({ mode }) => {
  expect(() => requireUnderstood(exampleOf(mode))).not.toThrow();
});

test.each([
  ...['sampledInvariants', 'restartInvariants', 'pairInvariants', 'lemmas'].map(
    (part) => [part, { [part]: { holds } }] as const,
  ),
  ['stepInvariants', { stepInvariants: { ...lock.stepInvariants, holds } }],
  ['upgrade', { protocol: { ...lock.protocol, upgrade: holds } }],
  ['timeout', { protocol: { ...lock.protocol, actions: [{ ...grant, timeout: 1 }] } }],
  ['grant', { protocol: { ...lock.protocol, actions: [grant, grant] } }],
  ['restart', { protocol: { ...lock.protocol, actions: [{ ...grant, name: 'restart' }] } }],
])('a lock that gains `%s` is rejected', (name, parts) => {
  expect(() => requireUnderstood({ ...lock, ...parts } as never)).toThrow(`\`${name}\``);
});
