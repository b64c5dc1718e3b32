/** # The random scenario that each workload extends: servers, episodes of faults, calls on keys, and tasks */
import {
  FAULTS,
  type Fault,
  type FaultKind,
  randomFaults,
  randomLatency,
  whileStarting,
} from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { CallGenerator } from './callGenerator.ts';
import {
  CLIENTS,
  OPERATOR,
  type OperatorTask,
  type ServiceDeployment,
  serverNames,
} from './deployments.ts';
import { EPISODE_MS, type ServerScenario, type ServerScenarioOptions } from './scenario.ts';
import { type Episode, lastCalls, randomTimedCalls } from './timeScenario.ts';

/** The possible intervals between the starts of two episodes. */
const EPISODE_INTERVALS_MS = [10_000, 40_000, 60_000, 90_000];

/** The share of behaviours with a task. It is low for those that take long and vary little. */
const TASK_SHARES: Partial<Record<OperatorTask, number>> = {
  restart: 0.15,
  certs: 0.15,
  transfer: 0.6,
  lead: 0.5,
};

export function randomBaseScenario(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
): ServerScenario {
  const { duration, earlier, pace = 1 } = options;
  const { tasks, setup } = randomTasksAndSetup(random, served, options);
  const servers = serverNames(setup.servers + Number(tasks.includes('replace')));
  const clients = Object.entries(CLIENTS).filter(([, kind]) => served.clientKinds.includes(kind));
  const clientNames = clients.map(([name]) => name);

  // A server without durable data must never be restarted.
  const kinds = options.kinds.filter((kind) => setup.data || !FAULTS[kind].mayKill);
  const { faults, episodes } = randomEpisodes(random, servers, clientNames, { kinds, duration });
  // Times to live keep a service busy with ticks, and some bugs need an idle one.
  const usesTtl =
    served.type === 'IronRSLStore' && served.clientKinds.includes('library') && random.happens(0.8);
  const ttlCalls = usesTtl
    ? episodes.flatMap((each) => randomTimedCalls(random, each, faults))
    : [];
  const healsAt = Math.max(duration, ...faults.map((each) => each.at + each.for));
  const network = { latency: randomLatency(random), healsAt, faults };

  const generator = new CallGenerator(random, served);
  for (const [client, kind] of clients) generator.addClient(client, kind, network, pace);
  if (usesTtl) for (const call of [...ttlCalls, ...lastCalls(healsAt)]) generator.push(call);
  for (const op of tasks) {
    const times = op === 'move' ? 2 + Math.ceil(duration / 20_000) : 1;
    for (let i = 0; i < times; i++) {
      const at = random.below(0.7 * duration);
      generator.push({ client: OPERATOR, at, op });
      if (op === 'replace' || op === 'restore' || op === 'upgrade')
        faults.push(...randomStartupCrashes(random, servers, kinds, at));
    }
  }
  const calls = generator.all.sort((a, b) => a.at - b.at);
  return { setup: { ...setup, option: random.pick(served.options), earlier }, ...network, calls };
}

/** Draws the operator's tasks, and a setup that supports them. */
function randomTasksAndSetup(
  random: Random,
  served: ServiceDeployment,
  options: ServerScenarioOptions,
) {
  const isDrawn = (task: OperatorTask): boolean => random.happens(TASK_SHARES[task] ?? 0.3);
  const tasks = [...(options.tasks ?? served.tasks.filter(isDrawn))];
  if (options.earlier !== undefined && !tasks.includes('upgrade')) tasks.push('upgrade');
  const tls = tasks.includes('replace') || options.tasks?.includes('lead') || random.happens(0.4);
  const servers = options.servers ?? random.pick([3, 3, 3, 3, 4, 5]);
  const trace = served.operations.length === 0 || random.happens(0.8);
  const data = options.earlier !== undefined || tasks.includes('restore') || random.happens(0.9);
  return { tasks, setup: { servers, tls, data, trace } };
}

function randomEpisodes(
  random: Random,
  servers: readonly string[],
  clients: readonly string[],
  { kinds: allKinds, duration }: Pick<ServerScenarioOptions, 'kinds' | 'duration'>,
): { faults: Fault[]; episodes: Episode[] } {
  const faults: Fault[] = [];
  const episodes: Episode[] = [];
  for (let start = 0; start < duration; start += random.pick(EPISODE_INTERVALS_MS)) {
    const choices = { clients, duration: Math.min(EPISODE_MS, duration - start) };
    episodes.push({ servers, kinds: allKinds, start, length: choices.duration });
    const span = Math.ceil(choices.duration * random.pick([0.3, 1, 1]));
    const generate = (kinds: readonly FaultKind[]): Fault[] =>
      randomFaults(random, { all: servers, killable: servers }, { ...choices, kinds }, span);
    // Much of the code around the hosts handles startup and shutdown, so each episode terminates some servers.
    const terminations = generate(allKinds.filter((kind) => FAULTS[kind].mayKill)).slice(0, 3);
    for (const fault of [...generate(allKinds), ...terminations].sort((a, b) => a.at - b.at)) {
      const victims = FAULTS[fault.kind].mayKill && random.happens(0.2) ? servers : [fault.program];
      faults.push(...victims.map((program) => ({ ...fault, program, at: start + fault.at })));
    }
  }
  return { faults, episodes };
}

/** A server's first start from a backup or with another release happens only once, so it is interrupted often. */
function randomStartupCrashes(
  random: Random,
  servers: readonly string[],
  allKinds: readonly FaultKind[],
  at: number,
): Fault[] {
  const kinds = allKinds.filter((kind) => kind === 'crash' || kind === 'powerCut');
  return servers
    .filter(() => kinds.length > 0 && random.happens(0.3))
    .map((program) => ({
      kind: random.pick(kinds),
      program,
      at,
      for: 100,
      by: 0,
      ...whileStarting(random),
    }));
}
