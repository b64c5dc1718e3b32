/**
 * # etcd as a baseline
 *
 * Runs three members of Debian's etcd on loopback. `h2load` sends gRPC requests to the leader, with one connection per
 * client and one request in flight on each. Values have the same size as in our benchmarks.
 */
import { execFile, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePorts } from '../serverProcess.ts';
import { field, grpcMessage } from './etcdClient.ts';
import { isInstalled } from './machine.ts';

const MEMBERS = 3;
const ELECTION_TIMEOUT_MS = 20_000;

/** Runs puts or linearizable gets for `seconds`. Returns the requests per second. */
export type EtcdLoad = (
  clients: number,
  seconds: number,
  operation?: 'put' | 'get',
) => Promise<number>;

/** Starts a cluster with its data in `folder` and waits for a leader. Returns `undefined` if etcd is not installed. */
export async function startEtcdCluster(folder: string) {
  if (!isInstalled('etcd')) return undefined;
  const ports = await freePorts(2 * MEMBERS);
  const urls = ports.map((port) => `http://127.0.0.1:${port}`);
  const [clientUrls, peerUrls] = [urls.slice(0, MEMBERS), urls.slice(MEMBERS)];
  const pids = clientUrls.map((url, index) => {
    const peer = peerUrls[index];
    const options = {
      name: `m${index}`,
      'data-dir': join(folder, `m${index}`),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peer,
      'initial-advertise-peer-urls': peer,
      'initial-cluster': peerUrls.map((each, member) => `m${member}=${each}`).join(','),
      'quota-backend-bytes': `${2 ** 32}`,
      'log-level': 'error',
    };
    const args = Object.entries(options).map(([key, value]) => `--${key}=${value}`);
    return spawn('etcd', args, { stdio: 'ignore' }).pid ?? 0;
  });
  return { leader: await waitForLeader(clientUrls), pids };
}

/**
 * Starts a cluster, and returns a function that runs `h2load` against it. Returns `undefined` if either program is
 * missing; the Debian packages are `etcd-server` and `nghttp2-client`.
 */
export async function startEtcd(folder: string, valueBytes: number): Promise<EtcdLoad | undefined> {
  const cluster = isInstalled('h2load') ? await startEtcdCluster(folder) : undefined;
  if (cluster === undefined) return undefined;
  const key = field(1, Buffer.from('aaa'));
  const requests = {
    put: { method: 'Put', content: [key, field(2, Buffer.alloc(valueBytes, 'a'))] },
    get: { method: 'Range', content: [key] },
  };
  return async (clients, seconds, operation = 'put') => {
    const { method, content } = requests[operation];
    const data = join(folder, operation);
    writeFileSync(data, grpcMessage(content));
    const { stdout } = await promisify(execFile)('h2load', [
      `--clients=${clients}`,
      '--max-concurrent-streams=1',
      `--duration=${seconds}`,
      '--warm-up-time=1',
      `--data=${data}`,
      '--header=content-type: application/grpc',
      '--header=te: trailers',
      `${cluster.leader}/etcdserverpb.KV/${method}`,
    ]);
    const failed = /status codes: .* (\d+) 5xx/.exec(stdout)?.[1];
    const rate = /finished in .*, ([\d.]+) req\/s/.exec(stdout)?.[1];
    if (rate === undefined || failed !== '0') throw new Error(`h2load did not succeed: ${stdout}`);
    return Number(rate);
  };
}

/** Returns the leader's URL. */
async function waitForLeader(urls: readonly string[]): Promise<string> {
  for (
    const deadline = performance.now() + ELECTION_TIMEOUT_MS;
    performance.now() < deadline;
    await sleep(200)
  ) {
    for (const url of urls) {
      const response = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' })
        .then((answer) => answer.json() as Promise<Status>)
        .catch(() => undefined);
      const leader = response?.leader;
      if (leader !== undefined && leader === response?.header?.member_id) return url;
    }
  }
  throw new Error('etcd has no leader');
}

interface Status {
  readonly leader?: string;
  readonly header?: { readonly member_id?: string };
}
