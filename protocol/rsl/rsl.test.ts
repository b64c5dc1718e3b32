import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { counter } from '../../spec/apps/counter.ts';
import { DEFAULT } from './configuration.ts';
import { rsl } from './rsl.ts';

const SOURCE = readFileSync(new URL('rsl.ts', import.meta.url), 'utf8');

const sectionOf = (heading: string): string =>
  SOURCE.split('## ').find((section) => section.startsWith(heading)) ?? '';

test('the header names every action once, and twelve of them as Multi-Paxos', () => {
  const [, diagram = ''] = sectionOf('The twelve actions').split('```');
  const flows = diagram.match(/(?<=:).*/g) ?? [];
  const multiPaxos = flows
    .flatMap((flow) => flow.trim().split(/, | or | -\w+-> ?/))
    .filter(Boolean);
  const others = sectionOf('The other actions').match(/(?<=`)\w+(?=`)/g) ?? [];
  const members = { founders: 3, administrators: ['admin'] };
  const { actions } = rsl(counter, ['a', 'b', 'c'], { ...DEFAULT, durable: true }, members);
  expect(multiPaxos).toHaveLength(12);
  expect([...multiPaxos, ...others].sort()).toEqual(actions.map(({ name }) => name).sort());
});
