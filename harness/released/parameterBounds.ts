/** # Released parameter bounds, derived from `PARAMETERS` */
import type { ParameterTable } from '../../spec/framework/parameter.ts';
import { PARAMETERS as RSL } from '../../spec/rsl/parameters.ts';
import { PARAMETERS as SHT } from '../../spec/sht/parameters.ts';

const minimaOf = <Name extends string>(table: ParameterTable<Name>) =>
  Object.fromEntries(
    Object.entries<ParameterTable[string]>(table).map(([name, { least = 1 }]) => [name, least]),
  ) as Readonly<Record<Name, number>>;

export const RSL_MINIMA = minimaOf(RSL);
export const SHT_MINIMA = minimaOf(SHT);
export const MAX_COMPATIBLE_LOG = RSL.maxLogLength.original;
export const MAX_SHT_BYTES = SHT.maxValueBytes.most;
export const MAX_DELEGATION_KEYS = SHT.maxDelegationKeys.most;
