/** # Episodes of routine operation, in which servers copy data over thin links */
import { setTimeout as sleep } from 'node:timers/promises';
import { PAUSE_MS, RECOVERY_MS } from '../requirements.ts';
import type { EpisodeOf } from '../scenario.ts';
import { KEYS_PER_CLIENT } from './clients.ts';
import { until } from './cluster.ts';
import { type EpisodeContext, preload, SMALL_CALLS, totalOf } from './episode.ts';
import type { Activity } from './workload.ts';

const WEB_SERVER: Activity = { type: 'independent', gapMs: 100 };

/** Runs a task after which another server leads. */
async function endTerm({ cluster, reporter }: EpisodeContext, task: () => Promise<void>) {
  reporter.report({ type: 'elections', candidates: 'any' });
  await task();
  await reporter.task('find the next leader', () => cluster.leader());
  reporter.report({ type: 'elections', candidates: 'none' });
}

/**
 * A rolling restart that waits only for `/readyz`. The first server misses megabytes while it is down, and the leader
 * is the second.
 */
export async function restart(
  context: EpisodeContext,
  episode: EpisodeOf<'restart'>,
): Promise<void> {
  const { shell, cluster, clients, reporter } = context;
  const { staleMs } = episode;
  const { leader, follower, others } = await cluster.roles(episode.follower);
  await cluster.stop(follower);
  await preload(context, episode.sizes);
  const operation = await cluster.metric(leader, 'operation');
  const writer = await clients.start(WEB_SERVER);
  shell.makeAddressStale(follower, staleMs);
  const resolvable = sleep(staleMs > 0 ? staleMs + RECOVERY_MS : 0);
  await startUntilReady(context, follower, context.storedBytes);
  const reached = await cluster.metric(follower, 'operation');
  if (reached < operation)
    reporter.violate('ready', `${follower} is ready at operation ${reached} of ${operation}.`);
  if (staleMs > 0) reporter.meet('stale');
  await resolvable;
  for (const name of [leader, ...others]) {
    const stop = (): Promise<void> => reporter.task(`stop ${name}`, () => cluster.stop(name));
    if (name === (await cluster.leader())) {
      await endTerm(context, stop);
      reporter.meet('handOver');
    } else await stop();
    await startUntilReady(context, name, 0);
  }
  await clients.stop(writer);
}

function startUntilReady({ cluster, reporter }: EpisodeContext, name: string, bytes: number) {
  const start = async (): Promise<void> => {
    await cluster.start(name);
    if (await cluster.isReady(name)) return;
    reporter.meet('notReady');
    await until(() => cluster.isReady(name));
  };
  return reporter.task(`start ${name} and wait until it is ready`, start, bytes);
}

/** A follower has begun to catch up after this time. */
const CATCHING_UP_MS = 500;

/** The leader restarts while a follower still fetches megabytes. That follower can vote, but must not lead. */
export async function failover(
  context: EpisodeContext,
  episode: EpisodeOf<'failover'>,
): Promise<void> {
  const { cluster, reporter } = context;
  const { leader, follower } = await cluster.roles(episode.follower);
  await cluster.stop(follower);
  await preload(context, episode.sizes);
  const operation = await cluster.metric(leader, 'operation');
  // The transfer may begin again, from another server.
  const started = startUntilReady(context, follower, 2 * context.storedBytes);
  await sleep(CATCHING_UP_MS);
  if ((await cluster.metric(follower, 'operation')) < operation) reporter.meet('behind');
  // The operator has not waited for `/readyz`, so this is a failure and no routine restart.
  reporter.report({ type: 'disruption', recoveryMs: RECOVERY_MS - PAUSE_MS });
  await endTerm(context, () => reporter.task(`stop ${leader}`, () => cluster.stop(leader)));
  await started;
  await startUntilReady(context, leader, 0);
}

/** A new server copies the state as a learner, and takes the place of a member. */
export async function members(
  context: EpisodeContext,
  episode: EpisodeOf<'members'>,
): Promise<void> {
  const { cluster, clients, reporter } = context;
  const { leader, follower } = await cluster.roles(episode.follower);
  const old = episode.removesLeader ? leader : follower;
  await preload(context, episode.sizes);
  const writer = await clients.start(WEB_SERVER);
  const bytes = context.storedBytes;
  reporter.report({ type: 'elections', candidates: 'leader' });
  const change = (text: string, work: () => Promise<void>, copiedBytes = 0) => {
    reporter.report({ type: 'change', isOver: false });
    return reporter.task(text, work, copiedBytes);
  };
  if (episode.how === 'add') await change('add a server', () => cluster.join('add'), bytes);
  const remove = async (): Promise<void> => {
    await (episode.how === 'add'
      ? change(`remove ${old}`, () => cluster.administer(['rsl-admin', 'remove'], old))
      : change(`replace ${old}`, () => cluster.join('replace', old), bytes));
    await cluster.retire(old);
  };
  await (old === leader ? endTerm(context, remove) : remove());
  reporter.report({ type: 'elections', candidates: 'none' });
  reporter.report({ type: 'change', isOver: true });
  reporter.meet('joined');
  await clients.stop(writer);
}

/** Megabytes move to another host, while a Redis client of that host uses keys that stay. */
export async function move(context: EpisodeContext, episode: EpisodeOf<'move'>): Promise<void> {
  const { cluster, clients, reporter } = context;
  const { follower: recipient } = await cluster.roles(episode.follower);
  const { firstKey } = await preload(context, episode.sizes);
  const redis = await clients.start(SMALL_CALLS, { redisAt: recipient });
  const range = [`${firstKey}`, `${firstKey + KEYS_PER_CLIENT}`];
  await reporter.task(
    `move ${range.join(' ')} to ${recipient}`,
    () => cluster.administer(['sht-admin', 'move'], ...range, recipient),
    totalOf(episode.sizes),
  );
  reporter.meet('moved');
  await clients.stop(redis);
}
