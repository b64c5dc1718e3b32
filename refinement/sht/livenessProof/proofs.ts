/**
 * # The proofs of `../liveness.ts`
 *
 * refinement/framework/liveness/proof.ts explains the method. Read `requests.ts`, `delivery.ts`, `moves.ts` and
 * `redirects.ts`, in this order.
 */
import type { Proofs } from '../../framework/liveness/proof.ts';
import { acknowledgement, delegationIsAdopted } from './delivery.ts';
import { movesFinish } from './moves.ts';
import { redirectsEnd } from './redirects.ts';
import {
  forgottenClientRecovers,
  messageIsProcessed,
  numbersAreSent,
  requestIsAnswered,
} from './requests.ts';
import type { Sht } from './types.ts';

export const shtLivenessProofs: Proofs<Sht> = {
  'every accepted message': messageIsProcessed,
  'every request': requestIsAnswered,
  'a forgotten client': forgottenClientRecovers,
  'lost its sequence numbers': numbersAreSent,
  'every message between hosts': acknowledgement,
  'every delegation': delegationIsAdopted,
  'moves finish': movesFinish,
  'redirects end': redirectsEnd,
};
