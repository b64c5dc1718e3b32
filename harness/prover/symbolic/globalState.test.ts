import { expect, test } from 'vitest';
import { toySubject } from '../../dev/testing/prover/layered/toy.ts';
import { Annotations } from '../layered/annotations.ts';
import { withHooks } from '../layered/session.ts';
import { withTerms } from '../proof/withTerms.ts';
import { context, demand, inProof, mode } from './context.ts';
import { under } from './control.ts';
import { fresh } from './unknowns.ts';

function crash(): never {
  demand(false, 'a violation', '');
  throw new Error('crashed');
}

test.each([
  ['a proof of a description', withTerms],
  ['a layered proof', (run) => withHooks(new Annotations(toySubject(), 'proof'), run)],
])('%s that throws leaves nothing to the next proof', async (_, prove) => {
  const run = async () => inProof(() => under(fresh('branch', 'boolean'), crash));
  await expect(prove(run)).rejects.toThrow('crashed');
  expect(context.path.since()).toBe(true);
  expect(context).toMatchObject({ failures: [], isInProof: false, region: { maySend: true } });
  expect(mode.isApproximate).toBe(false);
});
