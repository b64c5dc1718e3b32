import { expect, test } from 'vitest';
import { Explanations } from './explanations.ts';
import { proseOf } from './prose.ts';
import { Sources } from './sources.ts';

const HOST = 'protocol/lock/host.ts';
const sources = new Sources([HOST, 'protocol/framework/action.ts']);
const site = { sources, explanations: new Explanations(sources), base: '/', publicFolder: '' };

test('links names in a comment to their definitions, and leaves other code spans unlinked', () => {
  const module = sources.module(HOST);
  const prose = module.header ? proseOf(module, module.header, site) : '';
  expect(prose).toContain('[`restart`](/protocol/lock/host#restart)');
  // Functions and types of the module have these names, too.
  expect(prose).toContain('[`transfer`](/protocol/lock/host#Message) message');
  expect(prose).toContain('Follows `Protocol/Lock/Node.i.dfy`');
});
