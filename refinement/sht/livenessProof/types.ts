/** # The constants that the lines of the proofs name, besides those of the theorems */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ShtLiveness } from '../liveness.ts';
import type { History } from '../proof/history.ts';

export interface Sht extends ShtLiveness {
  readonly history: History;
  readonly constants: ShtLiveness['constants'] & {
    /** The sequence number after which the recipient supposedly accepts nothing more from the sender. */
    readonly accepted: number;
    /** The sequence number after which the sender supposedly gets no more acknowledgements. */
    readonly acked: number;
    /** The final length of the sender's `orders`, negated because `settles` needs a number that never falls. */
    readonly negatedCount: number;
    /** The index in `orders` of a move whose range shrinks again and again. */
    readonly index: number;
    /** Any live host. */
    readonly peer: EndPoint;
  };
}
