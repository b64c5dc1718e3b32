/** # The command `ironfleet status` */
import { setTimeout as pause } from 'node:timers/promises';
import Table from 'cli-table3';
import { HealthWatch, type ServerHealth } from '../../../impl/client/health.ts';
import { hostAndPort } from '../../../impl/identity/hostAddress.ts';
import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { REFUSED_PROCESS_ADVICE } from '../../../impl/storage/manifest.ts';
import { plural, showBytes, showCount } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { printReport } from '../output/printReport.ts';
import { type ExitCode, useService } from './useService.ts';

export interface StatusFlags {
  readonly watch?: boolean;
  readonly json?: boolean;
  /** In seconds. */
  readonly timeout: number;
}

const REFRESH_MS = 1_000;

/** Clears the terminal, including its scrollback. */
const CLEAR_SCREEN = '\u001b[H\u001b[2J\u001b[3J';

export function showStatus(path: string, { watch, json, timeout }: StatusFlags): Promise<ExitCode> {
  const service = readServiceIdentity(path);
  const show = (servers: readonly ServerHealth[]): void => {
    if (watch && !json && process.stdout.isTTY) process.stdout.write(CLEAR_SCREEN);
    printReport(json ? statusJson(service, servers) : describeStatus(service, servers));
  };
  return useService({
    connect: () => HealthWatch.connect(service),
    work: async (health, signal) => {
      let servers = await health.poll(timeout * 1000);
      show(servers);
      while (watch) {
        await pause(REFRESH_MS, undefined, { signal });
        servers = await health.poll(timeout * 1000);
        show(servers);
      }
      return servers.every(
        ({ connectionError: error, hello }) => error === undefined && !hasDiverged(hello),
      )
        ? 0
        : 1;
    },
    expected: [],
  });
}

type Health = Readonly<Record<string, number>>;

/** The formatter of each column, by the metric name that servers report. */
const COLUMNS: Readonly<Record<string, (value: number, health: Health) => string>> = {
  leads: (value) => (value === 1 ? 'yes' : ''),
  operation: showCount,
  keys: showCount,
  ranges: showCount,
  storeBytes: showStoreUsage,
  writesRefused: (value) => (value === 0 ? '' : showCount(value)),
  memoryBytes: showBytes,
  diskBytes: showBytes,
  uptimeSeconds: showTime,
  othersReached: (value) => plural(value, 'other'),
};

const HEADINGS: Readonly<Record<string, string>> = {
  storeBytes: 'store',
  writesRefused: 'rejected writes',
  memoryBytes: 'memory',
  diskBytes: 'disk',
  uptimeSeconds: 'up for',
  othersReached: 'reaches',
};

/** Hides the column of rejected writes while there are none. */
const isShown = (name: string, value: number | undefined): boolean =>
  value !== undefined && !(name === 'writesRefused' && value === 0);

/** Formats the size of the store, with its budget if it has one. */
function showStoreUsage(bytes: number, { storeBudgetBytes: budget }: Health): string {
  return budget === undefined ? showBytes(bytes) : `${showBytes(bytes)} of ${showBytes(budget)}`;
}

const hasDiverged = (hello: ServerHealth['hello']): boolean => hello?.health?.['diverged'] === 1;

/** The problems that a server reports itself. */
function describeProblems(hello: ServerHealth['hello']): string {
  const stallSeconds = hello?.health?.['diskStallSeconds'] ?? 0;
  const names = hello?.unreachable ?? [];
  return [
    ...(hasDiverged(hello) ? ['has diverged from other replicas; see its log'] : []),
    ...(stallSeconds > 0 ? [`disk stalled for ${showTime(stallSeconds)}`] : []),
    ...(names.length > 0 ? [`cannot reach ${names.join(', ')}`] : []),
  ].join('; ');
}

/** Returns the servers that have rejected this one because of its data, each with its reason. */
function rejectionsOf({ friendlyName }: ServerHealth['server'], servers: readonly ServerHealth[]) {
  return servers.flatMap(({ server, connectionError: error, hello }) => {
    const reasons = new Map(Object.entries((error === undefined && hello?.refused) || {}));
    const reason = reasons.get(friendlyName);
    return reason === undefined ? [] : [{ by: server.friendlyName, reason }];
  });
}

function describeRejections(servers: readonly ServerHealth[]): readonly string[] {
  const lines = servers.flatMap(({ server }) =>
    rejectionsOf(server, servers).map(({ by, reason }) =>
      terminalLine(`${by} has refused ${server.friendlyName}: it ${reason}`),
    ),
  );
  return lines.length === 0 ? [] : [...lines, `What to do: ${REFUSED_PROCESS_ADVICE}`];
}

export function describeStatus(
  { friendlyName, serviceType }: ServiceIdentity,
  servers: readonly ServerHealth[],
): string {
  const reachable = servers.filter(({ connectionError: error }) => error === undefined);
  const names = Object.keys(COLUMNS).filter((name) =>
    reachable.some(({ hello }) => isShown(name, hello?.health?.[name])),
  );
  const table = new Table({
    head: ['server', 'release', ...names.map((name) => HEADINGS[name] ?? name), ''],
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 2 },
    chars: NO_BORDERS,
  });
  for (const { server, connectionError: error, hello } of servers) {
    const health = (error === undefined && hello?.health) || {};
    const cells = names.map((name) => {
      const value = health[name];
      return value === undefined ? '' : (COLUMNS[name]?.(value, health) ?? '');
    });
    const release = error === undefined ? (hello?.version ?? 'unknown') : '';
    const cause = hello?.refusal === undefined ? 'not reached' : 'rejects clients';
    const problem = error === undefined ? describeProblems(hello) : `${cause}: ${error}`;
    table.push([server.friendlyName, release, ...cells, problem].map(terminalLine));
  }
  const count = `${reachable.length} of ${plural(servers.length, 'server')} answer`;
  const rows = table.toString().split('\n');
  return [
    `${terminalLine(friendlyName)} (${serviceType}): ${count}`,
    ...rows.map((row) => `  ${row}`.trimEnd()),
    ...describeRejections(servers),
  ].join('\n');
}

export const statusJson = (
  { friendlyName, serviceType }: ServiceIdentity,
  servers: readonly ServerHealth[],
): string =>
  JSON.stringify({
    service: friendlyName,
    type: serviceType,
    servers: servers.map(({ server, connectionError: error, hello }) => ({
      name: server.friendlyName,
      address: hostAndPort(server),
      ...(error === undefined
        ? { release: hello?.version, ...hello?.health, unreachable: hello?.unreachable }
        : { error }),
      ...(rejectionsOf(server, servers).length > 0 && { refusals: rejectionsOf(server, servers) }),
    })),
  });

const NO_BORDERS = Object.fromEntries(
  ['top', 'bottom', 'left', 'right', 'mid', 'middle'].flatMap((side) =>
    ['', '-mid', '-left', '-right'].map((rest) => [`${side}${rest}`, '']),
  ),
);

/** Formats a duration in its two largest units, such as `3 d 4 h`. */
function showTime(seconds: number): string {
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3_600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'min'],
    [Math.floor(seconds) % 60, 's'],
  ] as const;
  const first = parts.findIndex(([count]) => count > 0);
  const shown = first < 0 ? parts.slice(-1) : parts.slice(first, first + 2);
  return shown.map(([count, unit]) => `${count} ${unit}`).join(' ');
}
