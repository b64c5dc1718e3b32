/** # Mutants of the replica implementation, grouped by the boundary that must kill them */

import type { Mutant, ServiceMutant } from '../../mutant.ts';
import { availability } from './availability.ts';
import { blackBox } from './blackBox.ts';
import { durable } from './durable.ts';
import { latent } from './latent.ts';
import { library } from './library.ts';
import { clocks, liveness, membership, membershipDecoding, order } from './order.ts';
import { steps } from './steps.ts';
import { unfair } from './unfair.ts';
import { chunking, decoding, encoding, wrongContents } from './wire.ts';

const killedAt = (
  caughtBy: Mutant['caughtBy'],
  ...mutants: readonly (readonly ServiceMutant[])[]
): readonly ServiceMutant[] => mutants.flat().map((mutant) => ({ caughtBy, ...mutant }));

export const replicaMutants: readonly ServiceMutant[] = [
  ...killedAt('B0', decoding, encoding, chunking, membershipDecoding),
  ...killedAt('B1', wrongContents, steps, clocks, membership),
  ...killedAt('B2', order),
  ...killedAt('B5', durable),
  ...killedAt('B7', blackBox, library),
  ...killedAt('liveness', liveness, availability, unfair),
  ...latent,
];
