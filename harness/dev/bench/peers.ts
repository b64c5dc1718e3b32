/** # The installed programs that benchmarks compare with or depend on */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const program = (apt: string, file: string, flag = '--version') => ({
  install: `sudo apt-get install ${apt}`,
  version: async () => /\d+(?:\.\d+)+/.exec((await promisify(execFile)(file, [flag])).stdout)?.[0],
});

const ETCD = program('etcd-server', 'etcd');

/** Version 3.4 cannot give gRPC a port of its own, and is several times slower over TLS. */
const recentEtcdVersion = async () => {
  const version = await ETCD.version();
  return version?.startsWith('3.4.') ? undefined : version;
};

const PEERS = {
  etcd: { ...ETCD, version: recentEtcdVersion },
  etcdctl: program('etcd-client', 'etcdctl', 'version'),
  Redis: program('redis-server', 'redis-server'),
  'redis-benchmark': program('redis-tools', 'redis-benchmark'),
  PostgreSQL: program('postgresql', 'psql'),
  Quint: { ...program('', 'quint'), install: 'npm install --global @informalsystems/quint' },
  Spin: program('spin', 'spin', '-V'),
  cc: program('gcc libc6-dev', 'cc'),
  OpenSSL: program('openssl', 'openssl', 'version'),
  Z3: program('z3', 'z3'),
  iproute2: program('iproute2', 'tc', '-V'),
  unshare: program('util-linux', 'unshare'),
};

export type Peer = keyof typeof PEERS;

/** Returns the names and versions of the installed peers, and the peers that are missing. */
export async function findPeers(peers: readonly Peer[]) {
  const versions: string[] = [];
  const missing: Peer[] = [];
  for (const peer of new Set(peers)) {
    const version = await PEERS[peer].version().catch(() => undefined);
    if (version === undefined) missing.push(peer);
    else versions.push(`${peer} ${version}`);
  }
  return { versions, missing };
}

export const formatMissing = (peers: readonly Peer[]): string =>
  `cannot find ${peers.join(', ')}; run: ${peers.map((peer) => PEERS[peer].install).join('; ')}`
  + (peers.includes('etcd') ? ' (etcd must be 3.5 or newer, as in Debian 13)' : '');
