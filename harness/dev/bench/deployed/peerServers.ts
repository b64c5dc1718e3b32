/** # etcd and Redis, deployed with mutual TLS */
import { execFileSync, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ConnectionOptions, connect, createSecureContext } from 'node:tls';
import { Redis } from 'ioredis';
import { prefixEnd } from '../../../../impl/store/client/storeClient.ts';
import { freePorts } from '../../testing/serverProcess.ts';
import { configureEtcd } from '../etcd.ts';
import { field, readField } from '../etcdClient.ts';
import { newFolder } from '../machine.ts';
import { redisArguments } from '../redis.ts';
import {
  type Certificate,
  type Client,
  type Deployment,
  keyName,
  peerProcesses,
  type StoreDeployment,
  scramble,
  waitFor,
} from './deployment.ts';
import { GrpcConnection } from './grpcConnection.ts';

const HOST = '127.0.0.1';
/** A member that is still recovering accepts a connection, but does not answer. */
const STATUS_TIMEOUT_MS = 500;
const STATUS_PERIOD_MS = 100;
/** Field numbers in etcd's messages. */
const PUT = { key: 1, value: 2 };
const RANGE = { key: 1, end: 2, entries: 2, entryValue: 5 };
const TRANSACTION = { success: 2, put: 2 };
const STATUS = { header: 1, memberId: 2, leader: 4 };

/** The certificate is its own authority, and has the store's kind of key. etcd requires the address in it. */
function createCertificate(): Certificate {
  const file = join(newFolder(), 'peer.pem');
  const request = `req -x509 -newkey ed25519 -nodes -subj /CN=peer -addext subjectAltName=IP:${HOST}`;
  const keyFile = `${file}.key`;
  execFileSync('openssl', [...request.split(' '), '-keyout', keyFile, '-out', file], {
    stdio: 'pipe',
  });
  return { file, keyFile };
}

export function tlsOptionsOf({ file, keyFile }: Certificate): ConnectionOptions {
  const cert = readFileSync(file);
  const secureContext = createSecureContext({ cert, ca: cert, key: readFileSync(keyFile) });
  return { host: HOST, secureContext };
}

function dialEtcd(options: ConnectionOptions): GrpcConnection {
  return new GrpcConnection(connect({ ...options, ALPNProtocols: ['h2'] }));
}

const requestStatus = (connection: GrpcConnection): Promise<Buffer> =>
  connection.call('/etcdserverpb.Maintenance/Status', []);

/** Returns the port if its member is the leader. */
async function requireLeader(tls: ConnectionOptions, port: number): Promise<number> {
  const connection = dialEtcd({ ...tls, port });
  const timer = setTimeout(() => connection.close(), STATUS_TIMEOUT_MS);
  const status = await requestStatus(connection).finally(() => {
    clearTimeout(timer);
    connection.close();
  });
  const id = readField(readField(status, STATUS.header), STATUS.memberId);
  if (id !== undefined && readField(status, STATUS.leader)?.equals(id)) return port;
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
    deletePrefix: (prefix) =>
      connection.call('/etcdserverpb.KV/DeleteRange', [
        field(RANGE.key, Buffer.from(prefix)),
        field(RANGE.end, prefixEnd(prefix)),
      ]),
    close: () => connection.close(),
  };
}

/** Connects to all members, as etcd's own library does. Requests go to the leader. */
export async function connectToAllMembers(
  tls: ConnectionOptions,
  leaderPort: number,
  followerPorts: readonly number[],
): Promise<Client> {
  const leader = dialEtcd({ ...tls, port: leaderPort });
  const connections = [leader, ...followerPorts.map((port) => dialEtcd({ ...tls, port }))];
  await Promise.all(connections.map(requestStatus));
  return {
    ...etcdClient(leader),
    close() {
      for (const connection of connections) connection.close();
    },
  };
}

export async function deployEtcd(): Promise<StoreDeployment> {
  const certificate = createCertificate();
  const { file, keyFile } = certificate;
  const tls = tlsOptionsOf(certificate);
  const tlsFlags = [
    `cert-file=${file}`,
    `key-file=${keyFile}`,
    `trusted-ca-file=${file}`,
    'client-cert-auth',
  ];
  const flags = tlsFlags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]);
  const members = await configureEtcd(newFolder(), { scheme: 'https', flags });
  const urls = members.map(({ url }) => url);
  const ports = urls.map((url) => Number(new URL(url).port));
  const findLeader = () =>
    waitFor("etcd's leader", () =>
      Promise.any(ports.map((port) => requireLeader(tls, port))).catch(() => undefined),
    );
  return {
    ...peerProcesses(members.map(({ start }) => start)),
    folders: members.map(({ data }) => data),
    connect: async () => etcdClient(dialEtcd({ ...tls, port: await findLeader() })),
    async target() {
      const leaderPort = await findLeader();
      const followerPorts = ports.filter((port) => port !== leaderPort);
      return { type: 'etcd', certificate, leaderPort, followerPorts };
    },
    getCommand: (key) => [
      'etcdctl',
      `--endpoints=${urls}`,
      `--cacert=${file}`,
      `--cert=${file}`,
      `--key=${keyFile}`,
      'get',
      keyName(key),
    ],
  };
}

export async function deployRedis(): Promise<Deployment> {
  const certificate = createCertificate();
  const tls = tlsOptionsOf(certificate);
  const folder = newFolder();
  const [port = 0] = await freePorts(1);
  const args = redisArguments(folder, port, certificate);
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
  };
}
