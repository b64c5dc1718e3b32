/**
 * # etcd as a baseline
 *
 * Runs three members of etcd on loopback.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../testing/serverProcess.ts';
import type { NetworkHost } from './shapedNetwork.ts';

const MEMBERS = 3;
const ELECTION_TIMEOUT_MS = 20_000;

interface EtcdSettings {
  readonly scheme?: 'http' | 'https';
  readonly count?: number;
  /** Returns the port at which the others reach a member, given the one on which it listens. */
  readonly advertise?: (port: number, index: number) => Promise<number>;
  /** Where each member runs. Defaults to loopback. */
  readonly hosts?: readonly NetworkHost[];
  /** Further command-line flags of each member. */
  readonly flags?: readonly string[];
}

/** Returns the members of a cluster with its data in `folder`, without starting them. */
export async function configureEtcd(
  folder: string,
  {
    scheme = 'http',
    count = MEMBERS,
    advertise = async (port) => port,
    hosts = [],
    flags = [],
  }: EtcdSettings = {},
) {
  const urlOf = (port: number, index: number): string =>
    `${scheme}://${hosts[index]?.address ?? '127.0.0.1'}:${port}`;
  const ports = await freePorts(2 * count);
  const clientUrls = ports.slice(0, count).map(urlOf);
  const listenUrls = ports.slice(count).map(urlOf);
  const peerUrls = (await Promise.all(ports.slice(count).map(advertise))).map(urlOf);
  const httpUrls = (await freePorts(count)).map(urlOf);
  return clientUrls.map((url, index) => {
    const peer = peerUrls[index];
    const options = {
      name: `m${index}`,
      'data-dir': join(folder, `m${index}`),
      'listen-client-urls': url,
      // Otherwise gRPC over TLS passes through the slower HTTP server, and etcd warns of that.
      ...(scheme === 'https' && { 'listen-client-http-urls': httpUrls[index] }),
      'advertise-client-urls': url,
      'listen-peer-urls': listenUrls[index],
      'initial-advertise-peer-urls': peer,
      'initial-cluster': peerUrls.map((each, member) => `m${member}=${each}`).join(','),
      'quota-backend-bytes': `${2 ** 32}`,
      'log-level': 'error',
    };
    const args = Object.entries(options).map(([key, value]) => `--${key}=${value}`);
    const [command = '', ...rest] = [...(hosts[index]?.prefix ?? []), 'etcd', ...args, ...flags];
    const start = () => spawn(command, rest, { stdio: 'ignore' });
    return { url, data: options['data-dir'], start };
  });
}

/** Starts a cluster without TLS and waits for a leader. A member's `start` runs it again. */
export async function startEtcdCluster(folder: string, settings?: Omit<EtcdSettings, 'scheme'>) {
  const configured = await configureEtcd(folder, settings);
  const members = configured.map((member) => ({ ...member, child: member.start() }));
  const clientUrls = members.map(({ url }) => url);
  const pids = members.map(({ child }) => child.pid ?? 0);
  return { target: { leader: await waitForLeader(clientUrls), pids }, members };
}

/** Returns the leader's URL. */
async function waitForLeader(urls: readonly string[]): Promise<string> {
  for (
    const deadline = performance.now() + ELECTION_TIMEOUT_MS;
    performance.now() < deadline;
    await sleep(200)
  ) {
    for (const url of urls) {
      if (isEtcdLeader(await etcdStatus(url))) return url;
    }
  }
  throw new Error('etcd has no leader');
}

export const etcdStatus = (url: string): Promise<Status | undefined> =>
  fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' })
    .then((answer) => answer.json() as Promise<Status>)
    .catch(() => undefined);

export const isEtcdLeader = (status: Status | undefined): boolean =>
  status?.leader !== undefined && status.leader === status.header?.member_id;

/** Returns the highest term of these members. */
export async function etcdTerm(urls: readonly string[]): Promise<number> {
  const statuses = await Promise.all(urls.map(etcdStatus));
  return Math.max(...statuses.map((status) => Number(status?.raftTerm ?? 0)));
}

interface Status {
  readonly raftTerm?: string;
  readonly raftAppliedIndex?: string;
  readonly leader?: string;
  readonly header?: { readonly member_id?: string };
}
