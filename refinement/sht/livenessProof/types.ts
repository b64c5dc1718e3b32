/** # The constants that the lines of the proofs name, besides those of the theorems */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ShtLiveness } from '../liveness.ts';
import type { History } from '../proof/history.ts';

export interface Sht extends ShtLiveness {
  readonly history: History;
  readonly constants: ShtLiveness['constants'] & {
    /** The last numbers that the recipient accepts, and that the sender sees acknowledged. */
    readonly accepted: number;
    readonly acked: number;
    /** The number of moves that never finish, negated, and the index of one of them. */
    readonly negatedCount: number;
    readonly index: number;
    readonly peer: EndPoint;
  };
}
