import { expect, test } from 'vitest';
import { clausesIn, clausesOfGuards } from './guardClauses.ts';

const RECEIVING = `
export const receiving = (type: string, { name, guard, step }): Action => ({
  name,
  guard: (h, { packet }) =>
    clause('the message is of this type', packet.msg.type === type) ?? guard(h, packet),
  step: (h, { packet }) => step(h, packet.msg),
});
`;

const ACTIONS = `
const isTime = (r: Replica, now: number): Verdict =>
  clause('it is time', now > 0)
  ?? clause('there is time', now < 9);
/** Acts. */
export const act = {
  name: 'act',
  choices: (r, now) => (isTime(r, now) === undefined ? [1] : []),
  guard: (r, { now }) => isTime(r, now) ?? clause("it is the host's turn", r.acts),
  step: (r) => r,
};
export const rest = {
  name: 'rest',
  guard: () => undefined,
  step: (r) => clause('this is not a guard', r),
};
export const receive = receiving('word', {
  name: 'receive',
  guard: (h) => clause('it listens', h.listens),
  step: (h) => h,
});
`;

test('finds the clauses of each action, including shared ones', () => {
  expect(clausesIn([ACTIONS, RECEIVING])).toEqual({
    act: ['it is time', 'there is time', "it is the host's turn"],
    rest: [],
    receive: ['the message is of this type', 'it listens'],
  });
});

test.each(['lock', 'rsl', 'sht'])(
  'finds the same clauses in the compiled protocol of %s',
  (name) => {
    const [source, compiled] = ['', 'dist/'].map((root) =>
      clausesOfGuards(new URL(`../../../${root}protocol/${name}/`, import.meta.url)),
    );
    expect(Object.values(source ?? {}).flat().length).toBeGreaterThan(10);
    expect(compiled).toEqual(source);
  },
);
