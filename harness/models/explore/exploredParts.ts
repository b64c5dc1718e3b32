/** # The parts of a description that the explorer does not check, each as a noun phrase for its verdict */
import { showCount } from '../../../impl/support/counts.ts';
import type { ClockBounds } from '../../../protocol/framework/described/handlers.ts';
import type { DescribedProtocol } from '../compile/describedProtocol.ts';

const FORGED = 'messages that `strangers` forge';
const SKEWED = 'hosts that start at different times (`clocks.skew`)';
const JUMPING = 'clocks that are set (`clocks.jump`)';

const gapsOfTime = ({ drift, skew, jump, wall }: ClockBounds): readonly string[] => [
  'times between two ticks',
  ...(drift === 0 ? [] : ['clock rates between the limits of `clocks.drift`']),
  ...(skew === 0 ? [] : [SKEWED]),
  ...(jump ? [JUMPING] : []),
  ...(wall ? ['readings between the limits of `clocks.wall`'] : []),
];

/** The report itself names the sizes and settings that were not explored, and where liveness was not decided. */
export const notExploredIn = ({
  system: { within, clients, strangers, implementation },
  clocks,
}: DescribedProtocol): readonly string[] => [
  ...(clocks ? gapsOfTime(clocks) : []),
  ...(within ? [`the deadline of ${showCount(within)} ms (\`within\`)`] : []),
  ...(clients
    ? ['more than one request of each of the `clients`', 'that `clients` get answers']
    : []),
  ...(strangers ? [FORGED] : []),
  ...(implementation ? ['the `implementation`'] : []),
];

/** Lists the faults that the description asks for, and that only campaigns inject. */
export const omittedFaultsIn = ({ system, clocks }: DescribedProtocol): readonly string[] => [
  ...(system.strangers ? [FORGED] : []),
  ...(clocks?.skew ? [SKEWED] : []),
  ...(clocks?.jump ? [JUMPING] : []),
];
