/** # Host parameters, of which only the tunable ones may differ within a service. */
import type { Parameters } from '../../spec/sht/parameters.ts';

export {
  COMPATIBLE,
  DEFAULT,
  PARAMETERS,
  type Parameters,
  REPORT_MISSING,
} from '../../spec/sht/parameters.ts';

/** Raises `maxPeers` to the number of hosts. Hosts are never forgotten, so a lower limit would lock out all clients. */
export const withMinimumPeers = (parameters: Parameters, hostCount: number): Parameters => ({
  ...parameters,
  maxPeers: Math.max(parameters.maxPeers, hostCount),
});

/**
 * The parameters in a trace's header. `resendsAll` is left out where it changes nothing, so that the traces of earlier
 * releases can be continued, and checked together with new ones.
 */
export function tracedParameters(parameters: Parameters): Partial<Parameters> {
  const { resendsAll, maxClientBytes: _onlyForTests, ...others } = parameters;
  const hasEffect = resendsAll && others.maxDelegationsUnderWay > others.maxResent;
  return hasEffect ? { ...others, resendsAll } : others;
}
