/**
 * # The members of a replicated service, for people and for programs
 */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { hostAndPort } from '../../../impl/identity/hostAddress.ts';
import { serversByIndex } from '../../../impl/identity/identity.ts';
import { describeLag } from '../../../impl/rsl/client/memberSteps.ts';
import {
  isUpToDate,
  type MemberSurvey,
  maySwitchOff,
  type ServerReport,
} from '../../../impl/rsl/client/memberSurvey.ts';

type Role = 'leads' | 'votes' | 'learns' | 'removed';

/** What a server is to the service, as far as it is known. */
function roleOf(
  { members, service }: MemberSurvey,
  place: number,
  report: ServerReport,
): Role | undefined {
  if (!serversByIndex(service).has(place)) return 'removed';
  if (members === undefined) return undefined;
  if (members.learners.includes(place)) return 'learns';
  return report.status?.leads ? 'leads' : 'votes';
}

/** For people. */
export function describeMembers(survey: MemberSurvey): string {
  const { service, members, servers } = survey;
  const rows = [...servers].map(([place, report]) => {
    const { friendlyName } = report.server;
    const { status, trouble } = report;
    const role = roleOf(survey, place, report) ?? '';
    let state = trouble ?? 'is connected';
    if (status !== undefined) {
      state = isUpToDate(survey, place) ? 'is up to date' : describeLag(survey, place);
      if (role === 'removed') state = 'still runs';
    }
    return [`${place + 1}`, friendlyName, hostAndPort(report.server), role, state];
  });
  const wide = [0, 1, 2, 3].map((column) =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0)),
  );
  const lines = [
    `${service.friendlyName}: ${describeConfiguration(survey)}`,
    ...rows.map((row) =>
      `  ${row.map((cell, column) => cell.padEnd(wide[column] ?? 0)).join('  ')}`.trimEnd(),
    ),
  ];
  if (members !== undefined && rows.some(([, , , role]) => role === 'removed')) {
    lines.push(
      maySwitchOff(survey)
        ? 'Removed servers may be switched off'
        : 'Removed servers must go on running until the others have saved all that they know',
    );
  }
  return lines.map(terminalLine).join('\n');
}

function describeConfiguration({ members, operation, service }: MemberSurvey): string {
  if (members === undefined) {
    return `${plural(service.servers.length, 'server')}; only administrators are told more (key=FILE)`;
  }
  const { number, from, voters, learners } = members;
  const rest = learners.length === 0 ? '' : ` and ${plural(learners.length, 'learner')}`;
  const changes =
    number === 0
      ? 'as at the beginning'
      : operation < from
        ? `change ${number} counts soon`
        : `after ${plural(number, 'change')}`;
  return `${plural(voters.length, 'voter')}${rest}, ${changes}; operation ${showCount(operation)}`;
}

/** For programs: one line of JSON. */
export function membersJson(survey: MemberSurvey): string {
  const { service, members, operation, servers } = survey;
  return JSON.stringify({
    service: service.friendlyName,
    operation,
    ...(members && {
      change: members.number,
      countsFrom: members.from,
      removedMayStop: maySwitchOff(survey),
    }),
    servers: [...servers].map(([place, report]) => ({
      number: place + 1,
      name: report.server.friendlyName,
      address: hostAndPort(report.server),
      role: roleOf(survey, place, report),
      operation: report.status?.operation,
      error: report.trouble,
    })),
  });
}
