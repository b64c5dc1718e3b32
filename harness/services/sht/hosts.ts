/** # The hash table, as the harness simulates it: hosts of the protocol, and hosts that run. */
import type { Storage } from '../../../impl/framework/durable.ts';
import { type FlowControl, NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import { marshal } from '../../../impl/sht/messages.ts';
import { PacedHost } from '../../../impl/sht/pacedHost.ts';
import { serve } from '../../../protocol/sht/batchedRequests.ts';
import { parametersOf } from '../../../protocol/sht/configuration.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import { adopt, delegate, shard } from '../../../protocol/sht/moving.ts';
import {
  accept,
  acceptAgain,
  ignore,
  onAck,
  resend,
  sendBeginAfter,
  sendSeqnos,
} from '../../../protocol/sht/receiving.ts';
import { get, redirect, set } from '../../../protocol/sht/requests.ts';
import { discard } from '../../../protocol/sht/sht.ts';
import { decline, refuse, sendStatus } from '../../../protocol/sht/status.ts';
import type { Ghost } from '../../../refinement/sht/ghost.ts';
import { shtRefinement } from '../../../refinement/sht/service.ts';
import { GRAMMAR, writeMessage } from '../../../refinement/sht/wire.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { State } from '../../../spec/sht/service.ts';
import { disabledKey } from '../../search/campaign/coverage.ts';
import { watchGoals } from '../../search/campaign/goals.ts';
import { LINK_FAULTS } from '../../simulation/faults.ts';
import { runningHosts } from '../../simulation/runningHosts.ts';
import type { SimulatedSystem } from '../../simulation/service.ts';
import { withConnectDelay } from '../../simulation/simulatedFlow.ts';
import type { Level } from '../../simulation/simulatedLevel.ts';
import { anyHosts } from './anyHost.ts';
import { shtCallers } from './callers.ts';
import { ShtHistoryRecorder } from './calls.ts';
import { clausesFor } from './clauses.ts';
import { clientsOf } from './clients.ts';
import {
  configurationOf,
  isEndless,
  namesInBytes,
  namesInMessages,
  rolesIn,
  type ShtConfig,
} from './configuration.ts';
import { forgedMessage } from './forgedMessages.ts';
import { goalsOf } from './goals.ts';
import { LONG_BYTES } from './keys.ts';
import { expectAllLands } from './liveness.ts';

const ONLY_IGNORED = [ignore.name];

const RECEIVERS: Readonly<Record<Message['type'], readonly string[]>> = {
  single: [accept.name, acceptAgain.name, sendBeginAfter.name, ignore.name],
  ack: [onAck.name, ignore.name],
  numbersRequest: [sendSeqnos.name, ignore.name],
  numbers: ONLY_IGNORED,
  beginAfter: ONLY_IGNORED,
  ask: [serve.name, sendBeginAfter.name, ignore.name],
  answer: ONLY_IGNORED,
  invalid: ONLY_IGNORED,
};

/** What is done with a message that has been accepted, before the next is. */
const PROCESSING = [get, set, redirect, shard, adopt, sendStatus, decline, refuse, discard].map(
  ({ name }) => name,
);

/** A busy host has accepted a message, which it must process before the next. */
export const urgent = ({ received }: Host): readonly string[] | undefined =>
  received === undefined ? undefined : PROCESSING;

/** Of so many behaviours one begins with steps from arbitrary states. */
const ANY_STATES_EVERY = 4;

/** Of this many forged messages, one is at the limits and one is a host's with another number. */
const FORGED_EVERY = 4;

/** As client programs do, which is faster than by the definition. Only hosts hand keys on. */
function encode(msg: Message): Uint8Array {
  if (msg.type === 'invalid') throw new RangeError('an invalid message has no bytes');
  if (msg.type === 'answer') return writeMessage(msg, false);
  if (msg.type !== 'single') return marshal(msg);
  const { content } = msg;
  return content.type === 'delegate' ? writeMessage(msg, false) : marshal({ ...msg, content });
}

/** The hash table at both levels, which differ in names, and in whom hosts refuse. */
function simulated(
  config: ShtConfig,
  level: Level,
): SimulatedSystem<PacedHost, Host, Message, Ghost, State> {
  const { parameters, clientLibrary } = config;
  const runs = level === 'impl';
  const names = runs ? namesInBytes(config) : namesInMessages(config);
  const configuration = configurationOf(config, names);
  // Of hosts that were started with different options only two refuse each other, so that keys still
  // come to both. In the protocol any host may refuse any other.
  const [first, last] = [names.hosts[0], names.hosts.at(-1)];
  const refuses = config.lastHost !== undefined && names.hosts.length > 2 && !parameters.compatible;
  const createHost = (
    me: EndPoint,
    flow: FlowControl = NO_FLOW_CONTROL,
    storage?: Storage,
  ): PacedHost => {
    const own = parametersOf(configuration, parameters, me);
    const limited: FlowControl = {
      hold: (src) => flow.hold(src),
      release: (src) => flow.release(src),
      connect: (host) => flow.connect?.(host) ?? true,
      refusal: (host) =>
        refuses && me === first && host === last ? 'it runs with other options' : undefined,
    };
    return new PacedHost(me, configuration, own, limited, storage);
  };
  const declines = !runs || refuses;
  return {
    name: 'sht',
    refinement: shtRefinement(configuration, parameters),
    isMessage: (value): value is Message => `${Object(value).type}` in RECEIVERS,
    receivers: ({ type }) => RECEIVERS[type],
    urgent,
    nextDeadline,
    createHost,
    ...(config.durable && { createDurable: createHost }),
    arbitraryStates: (random) =>
      random.below(ANY_STATES_EVERY) === 0 ? anyHosts(config, random) : undefined,
    clients: (random) => {
      const clients = clientsOf(config, names, random);
      // Those that have keys moved come last, and are simulated always.
      return clientLibrary ? clients.slice(config.clients) : clients;
    },
    ...(clientLibrary && { callers: () => shtCallers(config, clientLibrary, names) }),
    strangers: names.strangers,
    encode,
    lie: (random) => forgedMessage(config, names, random),
    atLimits: { every: FORGED_EVERY, grammar: GRAMMAR },
    watch: () => watchGoals(goalsOf(config, declines)),
    boundaries: isEndless(config) ? ['B7', 'liveness'] : ['B7'],
    historyRecorder: (reported) => new ShtHistoryRecorder(parameters.compatible, reported),
    // Where numbers come to their end, nothing is promised.
    ...(isEndless(config) && {
      expect: (states: readonly Host[]) => {
        const promised = expectAllLands(config, names, states);
        return runs ? withConnectDelay(promised) : promised;
      },
    }),
    holds: parameters.maxValueBytes >= LONG_BYTES && parameters.maxStoreBytes > 9 * LONG_BYTES,
    never: [...impossible(config), ...(declines ? [] : [decline.name])],
    clauses: clausesFor(config),
    roles: rolesIn(names),
    showSpec: showTable,
  };
}

/** Hosts of the protocol. */
export const shtProtocol = (config: ShtConfig) => simulated(config, 'protocol');

/** Hosts that run. */
export const shtHosts = (config: ShtConfig) => runningHosts(simulated(config, 'impl'));

export const showTable = ({ map, executed }: State): string =>
  `${executed.length} executed, ${map.size} keys`;

/** Takes two hosts, as none sends anything to itself. */
const OVERTAKING = 'a packet overtook another';

/** What this configuration cannot have. */
export function impossible({ hosts, parameters }: ShtConfig): readonly string[] {
  const moving = [shard, adopt, delegate, resend, redirect].map(({ name }) => name);
  return [
    // Every client that asks for numbers is told them, and the original is never asked.
    disabledKey(sendSeqnos.name),
    // One host delegates no keys.
    ...(hosts === 1 ? [...LINK_FAULTS, OVERTAKING, ...moving] : []),
    // A host begins with one delegation, and the last two are never made.
    ...(parameters.maxDelegations <= 3 ? moving : []),
  ];
}

/** After how long a host looks again that has put something off, in milliseconds. */
const PUTS_OFF = 15;

/** When a host looks again for what to send once more, or for what it has put off. */
function nextDeadline({ constants, peers, resentAt, ...h }: Host, clock: number): number {
  const { hosts, parameters } = constants;
  const waits = hosts.some((host) => (peers.get(host)?.unacked.length ?? 0) > 0);
  const resend = waits ? resentAt + parameters.resendPeriod : Number.POSITIVE_INFINITY;
  const isBusy = h.received !== undefined || h.orders.length > 0;
  return isBusy ? Math.min(resend, clock + PUTS_OFF) : resend;
}
