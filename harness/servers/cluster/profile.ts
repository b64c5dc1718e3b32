/** # The features and the cost of a server scenario, by which a campaign ranks its first behaviours */
import type { TestCaseProfile } from '../../campaign/generation/ranking.ts';
import { CLIENTS, OPERATOR } from './deployments.ts';
import type { ServerScenario, ServerSetup } from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';

/** Rough processor times, in milliseconds. */
const COST = { server: 120, serverSecond: 30, call: 8, task: 100, bulkData: 500 };
/** Traces and twins each slow all steps by about this factor. */
const CHECK_FACTOR = 1.3;

/** A kind of client, or a task of the operator. Each has much code of its own. */
const activityOf = ({ client, op }: ScheduledCall): string => CLIENTS[client] ?? op;

/** Many bugs need calls that overlap. So an operation is a new feature each time its count doubles. */
function operationsOf(calls: readonly ScheduledCall[]): readonly string[] {
  const counts = new Map<string, number>();
  return calls.map(({ client, op, library, ttl }) => {
    const operation = `${CLIENTS[client]} ${library?.op ?? op}${ttl ? ' with a time to live' : ''}`;
    const count = (counts.get(operation) ?? 0) + 1;
    counts.set(operation, count);
    return `${operation} ${Math.floor(Math.log2(count))}`;
  });
}

function conditionsOf({ limits = {}, ...setup }: ServerSetup): readonly string[] {
  const { data, cutsPower, trace, calm, tls, admits, sessions } = setup;
  const flags = { data, cutsPower, trace, calm, tls, admits, users: sessions?.login === 'users' };
  return [
    Object.keys(limits).length > 0 ? 'small limits' : 'default limits',
    ...Object.entries(flags).flatMap(([name, isSet]) => (isSet ? name : [])),
  ];
}

export function serverProfile({ setup, calls, faults, healsAt }: ServerScenario): TestCaseProfile {
  const activities = [...new Set(calls.map(activityOf))];
  const tasks = calls.filter(({ client }) => client === OPERATOR);
  const conditions = conditionsOf(setup);
  const features = new Set([
    `${setup.servers} servers`,
    `${setup.bulk?.keys} keys`,
    ...activities,
    ...activities.flatMap((activity) => conditions.map((each) => `${activity} with ${each}`)),
    ...operationsOf(calls),
    ...tasks.flatMap(({ op, at }) =>
      faults
        .filter((fault) => fault.at <= at && at < fault.at + fault.for)
        .map(({ kind }) => `${op} during ${kind}`),
    ),
    ...faults.map(
      ({ kind, program }) => `${kind} of a ${program in CLIENTS ? 'client' : 'server'}`,
    ),
  ]);
  const work =
    setup.servers * (COST.server + (COST.serverSecond * healsAt) / 1_000)
    + calls.length * COST.call
    + tasks.length * COST.task
    + (setup.bulk ? COST.bulkData : 0);
  const checks = Number(setup.trace) + Number(setup.limits !== undefined);
  return { features, cost: work * CHECK_FACTOR ** checks };
}
