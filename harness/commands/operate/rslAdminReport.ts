/** # Formats the members of a replicated service, as text or JSON */

import { match } from 'ts-pattern';
import { hostAndPort } from '../../../impl/identity/hostAddress.ts';
import { serversByIndex } from '../../../impl/identity/identity.ts';
import {
  isUpToDate,
  type MemberSurvey,
  maySwitchOff,
  type ServerReport,
} from '../../../impl/rsl/client/memberStatus.ts';
import { describeLag } from '../../../impl/rsl/client/memberSteps.ts';
import { plural, showCount } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';

type Role = 'leads' | 'votes' | 'learns' | 'removed';

/** Returns a server's role, or `undefined` if the membership is unknown. */
function roleOf(
  { members, service }: MemberSurvey,
  index: number,
  report: ServerReport,
): Role | undefined {
  if (!serversByIndex(service).has(index)) return 'removed';
  if (members === undefined) return undefined;
  if (members.learners.includes(index)) return 'learns';
  return report.status?.leads ? 'leads' : 'votes';
}

/** Formats the members as a table. */
export function describeMembers(cluster: MemberSurvey): string {
  const { service, members, servers } = cluster;
  const rows = [...servers].map(([index, report]) => {
    const { friendlyName } = report.server;
    const { status, problem } = report;
    const role = roleOf(cluster, index, report) ?? '';
    let state = problem ?? 'is connected';
    if (status !== undefined) {
      state = isUpToDate(cluster, index) ? 'is up to date' : describeLag(cluster, index);
      if (role === 'removed') state = 'still runs';
    }
    return [`${index + 1}`, friendlyName, hostAndPort(report.server), role, state];
  });
  const widths = [0, 1, 2, 3].map((column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  const lines = [
    `${service.friendlyName}: ${describeConfiguration(cluster)}`,
    ...rows.map((row) =>
      `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd(),
    ),
  ];
  if (members !== undefined && rows.some(([, , , role]) => role === 'removed')) {
    lines.push(
      maySwitchOff(cluster)
        ? 'Removed servers may be switched off'
        : 'Removed servers must keep running until the others have saved all of their state',
    );
  }
  return lines.map(terminalLine).join('\n');
}

function describeConfiguration({ members, operation, service }: MemberSurvey): string {
  if (members === undefined) {
    return `${plural(service.servers.length, 'server')}; only administrators see details (key=FILE)`;
  }
  const { number, from, voters, learners } = members;
  const learnerCount = learners.length === 0 ? '' : ` and ${plural(learners.length, 'learner')}`;
  const changes = match({ number, isPending: operation < from })
    .with({ number: 0 }, () => 'initial configuration')
    .with({ isPending: true }, () => `change ${number} takes effect soon`)
    .with({ isPending: false }, () => `after ${plural(number, 'change')}`)
    .exhaustive();
  return `${plural(voters.length, 'voter')}${learnerCount}, ${changes}; operation ${showCount(operation)}`;
}

/** Formats the members as one line of JSON. */
export function membersJson(cluster: MemberSurvey): string {
  const { service, members, operation, servers } = cluster;
  return JSON.stringify({
    service: service.friendlyName,
    operation,
    ...(members && {
      change: members.number,
      countsFrom: members.from,
      removedMayStop: maySwitchOff(cluster),
    }),
    servers: [...servers].map(([index, report]) => ({
      number: index + 1,
      name: report.server.friendlyName,
      address: hostAndPort(report.server),
      role: roleOf(cluster, index, report),
      operation: report.status?.operation,
      error: report.problem,
    })),
  });
}
