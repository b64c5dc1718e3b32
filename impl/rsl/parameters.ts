/** # Parameters of a replicated service */
import { bytes, NO_LIMIT, type ParameterTable } from '../../spec/framework/parameter.ts';
import * as protocol from '../../spec/rsl/parameters.ts';
import { DEFAULT_STATE_BYTES } from '../apps/service.ts';

export type { Parameters } from '../../spec/rsl/parameters.ts';

/** The value of `maxStateBytes` for a state without a size limit. */
export const NO_BUDGET = NO_LIMIT;

/** The protocol's parameters, plus the state's size limit. Servers may differ only in the tunable ones. */
export interface ServiceParameters extends protocol.Parameters {
  /** Maximum size of the service's state, as the service itself measures it. */
  readonly maxStateBytes: number;
}

export const PARAMETERS = {
  ...protocol.PARAMETERS,
  maxStateBytes: bytes(
    "maximum size of the service's state; a full key-value store rejects\nwrites that do not fit, and keeps serving",
    DEFAULT_STATE_BYTES,
    { name: 'storeBytes', most: 2 ** 40, original: NO_BUDGET },
  ),
} satisfies ParameterTable;

/** The original's behaviour and values, for clusters that include original IronFleet replicas. */
export const COMPATIBLE: ServiceParameters = { ...protocol.COMPATIBLE, maxStateBytes: NO_BUDGET };

export const DEFAULT: ServiceParameters = {
  ...protocol.DEFAULT,
  maxStateBytes: DEFAULT_STATE_BYTES,
};
