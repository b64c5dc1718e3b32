/**
 * # How a service is doing, for people and for programs
 */
import { setTimeout as pause } from 'node:timers/promises';
import Table from 'cli-table3';
import { HealthWatch, type ServerHealth } from '../../../impl/client/health.ts';
import { plural, showBytes, showCount } from '../../../impl/commandLine/counts.ts';
import { RELEASE } from '../../../impl/commandLine/release.ts';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import { VERSION } from '../../../impl/commandLine/version.ts';
import { hostAndPort } from '../../../impl/identity/hostAddress.ts';
import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { printReport } from './printReport.ts';
import { type ExitCode, useService } from './useService.ts';

export interface Flags {
  readonly watch?: boolean;
  readonly json?: boolean;
  /** In seconds. */
  readonly timeout: number;
}

const PERIOD_MS = 1_000;

/** Clears the terminal, with what could be scrolled back to. */
const CLEAR = '\u001b[H\u001b[2J\u001b[3J';

export function showStatus(path: string, { watch, json, timeout }: Flags): Promise<ExitCode> {
  const service = readServiceIdentity(path);
  const show = (servers: readonly ServerHealth[]): void => {
    if (watch && !json && process.stdout.isTTY) process.stdout.write(CLEAR);
    printReport(json ? statusJson(service, servers) : describeStatus(service, servers));
  };
  return useService({
    connect: () => HealthWatch.connect(service),
    work: async (health, signal) => {
      let servers = await health.poll(timeout * 1000);
      show(servers);
      while (watch) {
        await pause(PERIOD_MS, undefined, { signal });
        servers = await health.poll(timeout * 1000);
        show(servers);
      }
      return servers.every(({ trouble }) => trouble === undefined) ? 0 : 1;
    },
    expected: [],
  });
}

type Health = Readonly<Record<string, number>>;

/** What is shown of a server, by the names under which it tells it. */
const COLUMNS: Readonly<Record<string, (value: number, health: Health) => string>> = {
  leads: (value) => (value === 1 ? 'yes' : ''),
  operation: showCount,
  keys: showCount,
  ranges: showCount,
  storeBytes: showShare,
  writesRefused: (value) => (value === 0 ? '' : showCount(value)),
  memoryBytes: showBytes,
  diskBytes: showBytes,
  uptimeSeconds: showTime,
  othersReached: (value) => plural(value, 'other'),
};

const HEADINGS: Readonly<Record<string, string>> = {
  storeBytes: 'store',
  writesRefused: 'refused writes',
  memoryBytes: 'memory',
  diskBytes: 'disk',
  uptimeSeconds: 'up for',
  othersReached: 'reaches',
};

/** A server that does not tell its build is of an earlier one, which may have the same version. */
function describeRelease(release = 'unknown', own: string): string {
  return release === VERSION && own !== VERSION ? `${release}, an earlier build` : release;
}

/** There is no column of refused writes as long as there are none. */
const isShown = (name: string, value: number | undefined): boolean =>
  value !== undefined && !(name === 'writesRefused' && value === 0);

/** A store and, if it has one, its budget. */
function showShare(bytes: number, { storeBudgetBytes: budget }: Health): string {
  return budget === undefined ? showBytes(bytes) : `${showBytes(bytes)} of ${showBytes(budget)}`;
}

export function describeStatus(
  { friendlyName, serviceType }: ServiceIdentity,
  servers: readonly ServerHealth[],
  own = RELEASE,
): string {
  const reached = servers.filter(({ trouble }) => trouble === undefined);
  const names = Object.keys(COLUMNS).filter((name) =>
    reached.some(({ told }) => isShown(name, told?.health?.[name])),
  );
  const table = new Table({
    head: ['server', 'release', ...names.map((name) => HEADINGS[name] ?? name), ''],
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 2 },
    chars: CHARS,
  });
  for (const { server, trouble, told } of servers) {
    const health = (trouble === undefined && told?.health) || {};
    const cells = names.map((name) => {
      const value = health[name];
      return value === undefined ? '' : (COLUMNS[name]?.(value, health) ?? '');
    });
    const release = trouble === undefined ? describeRelease(told?.version, own) : '';
    const how = told?.refusal === undefined ? 'not reached' : 'refuses clients';
    const problem = trouble === undefined ? '' : `${how}: ${trouble}`;
    table.push([server.friendlyName, release, ...cells, problem].map(terminalLine));
  }
  const count = `${reached.length} of ${plural(servers.length, 'server')} answer`;
  const rows = table.toString().split('\n');
  return [
    `${terminalLine(friendlyName)} (${serviceType}): ${count}`,
    ...rows.map((row) => `  ${row}`.trimEnd()),
  ].join('\n');
}

export const statusJson = (
  { friendlyName, serviceType }: ServiceIdentity,
  servers: readonly ServerHealth[],
): string =>
  JSON.stringify({
    service: friendlyName,
    type: serviceType,
    servers: servers.map(({ server, trouble, told }) => ({
      name: server.friendlyName,
      address: hostAndPort(server),
      ...(trouble === undefined ? { release: told?.version, ...told?.health } : { error: trouble }),
    })),
  });

/** A table without lines. */
const CHARS = Object.fromEntries(
  ['top', 'bottom', 'left', 'right', 'mid', 'middle'].flatMap((side) =>
    ['', '-mid', '-left', '-right'].map((rest) => [`${side}${rest}`, '']),
  ),
);

/** The two largest units: `3 d 4 h`. */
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
