/** # etcd and Redis, deployed with mutual TLS */
import { execFileSync, spawn } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ConnectionOptions, connect } from 'node:tls';
import { Redis } from 'ioredis';
import { freePorts } from '../../serverProcess.ts';
import { configureEtcd } from '../etcd.ts';
import { field, readField } from '../etcdClient.ts';
import { newFolder } from '../machine.ts';
import { redisArguments } from '../redis.ts';
import {
  type Client,
  type Deploy,
  keyName,
  peerProcesses,
  scramble,
  TIMEOUT_MS,
  waitFor,
} from './deployment.ts';
import { GrpcConnection } from './grpcConnection.ts';

const HOST = '127.0.0.1';
/** A member that is still recovering accepts a connection, but does not answer. */
const STATUS_TIMEOUT_MS = 500;
const STATUS_PERIOD_MS = 100;
/** Field numbers in etcd's messages. */
const PUT = { key: 1, value: 2 };
const RANGE = { key: 1, entries: 2, entryValue: 5 };
const TRANSACTION = { success: 2, put: 2 };
const STATUS = { header: 1, memberId: 2, leader: 4 };

/** All parties share one certificate, which is its own authority. etcd requires the address in it. */
function createCertificate() {
  const file = join(newFolder(), 'peer.pem');
  const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=peer -addext subjectAltName=IP:${HOST}`;
  const keyFile = `${file}.key`;
  execFileSync('openssl', [...request.split(' '), '-keyout', keyFile, '-out', file], {
    stdio: 'pipe',
  });
  const cert = readFileSync(file);
  return { file, keyFile, tls: { host: HOST, cert, ca: cert, key: readFileSync(keyFile) } };
}

/** Counts the files with this suffix that have been seen in a subfolder, including those that were deleted since. */
function fileCounter(subfolder: string, suffix: string): (folder: string) => number {
  const seen = new Set<string>();
  return (folder) => {
    for (const name of readdirSync(join(folder, subfolder)))
      if (name.endsWith(suffix)) seen.add(name);
    return seen.size;
  };
}

function dialEtcd(options: ConnectionOptions, timeoutMs: number): GrpcConnection {
  const socket = connect({ ...options, ALPNProtocols: ['h2'] });
  return new GrpcConnection(socket.setTimeout(timeoutMs, () => socket.destroy()));
}

async function requireLeader(member: ConnectionOptions): Promise<ConnectionOptions> {
  const connection = dialEtcd(member, STATUS_TIMEOUT_MS);
  const status = await connection
    .call('/etcdserverpb.Maintenance/Status', [])
    .finally(() => connection.close());
  const id = readField(readField(status, STATUS.header), STATUS.memberId);
  if (id !== undefined && readField(status, STATUS.leader)?.equals(id)) return member;
  // Frequent handshakes would slow down the recovery.
  await sleep(STATUS_PERIOD_MS);
  throw new Error('the member is not the leader');
}

function etcdClient(connection: GrpcConnection): Client {
  const put = (key: number, value: Buffer) => [
    field(PUT.key, Buffer.from(keyName(key))),
    field(PUT.value, value),
  ];
  const operation = (entry: readonly [number, Buffer]) =>
    field(TRANSACTION.success, field(TRANSACTION.put, Buffer.concat(put(...entry))));
  return {
    async get(key) {
      const request = [field(RANGE.key, Buffer.from(keyName(key)))];
      const response = await connection.call('/etcdserverpb.KV/Range', request);
      return readField(readField(response, RANGE.entries), RANGE.entryValue);
    },
    set: (key, value) => connection.call('/etcdserverpb.KV/Put', put(key, value)),
    setAll: (entries) => connection.call('/etcdserverpb.KV/Txn', entries.map(operation)),
    close: () => connection.close(),
  };
}

export const deployEtcd: Deploy = async ({ sets }) => {
  const { file, keyFile, tls } = createCertificate();
  const tlsFlags = [
    `cert-file=${file}`,
    `key-file=${keyFile}`,
    `trusted-ca-file=${file}`,
    'client-cert-auth',
  ];
  const flags = [
    ...tlsFlags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
    `--snapshot-count=${Math.ceil(sets)}`,
  ];
  const members = await configureEtcd(newFolder(), { scheme: 'https', flags });
  const addresses = members.map(({ url }) => ({ ...tls, port: Number(new URL(url).port) }));
  const findLeader = () => Promise.any(addresses.map(requireLeader)).catch(() => undefined);
  return {
    ...peerProcesses(members.map(({ start }) => start)),
    folders: members.map(({ data }) => data),
    connect: async () =>
      etcdClient(dialEtcd(await waitFor("etcd's leader", findLeader), TIMEOUT_MS)),
    countSnapshots: fileCounter('member/snap', '.snap'),
  };
};

export const deployRedis: Deploy = async ({ milliseconds }) => {
  const { file, keyFile, tls } = createCertificate();
  const folder = newFolder();
  const [port = 0] = await freePorts(1);
  const args = redisArguments(folder, port, true, { file, keyFile });
  const tryConnect = async (): Promise<Redis | undefined> => {
    const redis = new Redis(port, HOST, {
      tls,
      lazyConnect: true,
      enableAutoPipelining: true,
      retryStrategy: null,
      maxLoadingRetryTime: STATUS_PERIOD_MS,
    });
    // An error of the connection also fails each of its requests.
    redis.on('error', () => {});
    return redis.connect().then(
      () => redis,
      () => undefined,
    );
  };
  return {
    ...peerProcesses([() => spawn('redis-server', args, { stdio: 'ignore' })]),
    folders: [folder],
    async connect() {
      const redis = await waitFor('Redis', tryConnect);
      return {
        get: async (key) => (await redis.getBuffer(`${scramble(key)}`)) ?? undefined,
        set: (key, value) => redis.set(`${scramble(key)}`, value),
        close: () => redis.disconnect(),
      };
    },
    async scheduleSnapshot() {
      const redis = await waitFor('Redis', tryConnect);
      // This fails if a rewrite is in progress, which then counts instead.
      setTimeout(() => redis.bgrewriteaof(() => redis.disconnect()), milliseconds / 2);
    },
    countSnapshots: fileCounter('appendonlydir', '.base.rdb'),
  };
};
