/** # The store and the hash table, deployed as the manual describes */
import { join } from 'node:path';
import { ShtClient, StoreClient } from '../../../../impl/client.ts';
import { createCerts } from '../../../../impl/identity/createCerts.ts';
import { UsageError } from '../../../../impl/support/usageError.ts';
import { CLI, freePorts, ServerProcess } from '../../testing/serverProcess.ts';
import { newFolder } from '../machine.ts';
import {
  CLIENT_PROGRAM,
  type Deployment,
  keyName,
  type StoreDeployment,
  scramble,
  TIMEOUT_MS,
  waitFor,
} from './deployment.ts';

const CLIENT_OPTIONS = { timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
const NAME = 'Bench';
const STORE = { type: 'IronRSLStore', command: 'rsl-kv-server', count: 3 };
const HASH_TABLE = { type: 'IronSHT', command: 'sht-server', count: 1 };

interface Settings {
  readonly keys?: 'ed25519' | 'rsa';
}

/** A baseline that rejects `keys=` gets its default keys. */
async function createKeys(args: readonly string[], keys: string): Promise<void> {
  const context = { now: new Date(), print() {} };
  try {
    await createCerts([...args, `keys=${keys}`], context);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    console.log(`${CLI} rejects keys=${keys}, and gets its default keys`);
    await createCerts(args, context);
  }
}

async function deployService(
  { type, command, count }: typeof STORE,
  { keys = 'ed25519' }: Settings,
) {
  const directory = newFolder();
  const ports = await freePorts(count);
  const addresses = ports.flatMap((port, index) => [
    `addr${index + 1}=127.0.0.1`,
    `port${index + 1}=${port}`,
  ]);
  const service = [`name=${NAME}`, `type=${type}`, 'admins=1', `outputdir=${directory}`];
  await createKeys([...service, ...addresses], keys);
  const fileOf = (name: string): string => join(directory, `${NAME}.${type}.${name}.txt`);
  const serviceFile = fileOf('service');
  const folders = ports.map((_, index) => join(directory, `data${index + 1}`));
  let servers: readonly ServerProcess[] = [];
  const isMajorityReady = (): boolean => {
    const exited = servers.find(({ hasExited }) => hasExited);
    if (exited !== undefined) throw new Error(`a server exited: ${exited.stderr}`);
    return servers.filter(({ stdout }) => stdout.includes('[[READY]]')).length > count / 2;
  };
  return {
    serviceFile,
    folders,
    start() {
      servers = folders.map((folder, index) => {
        const files = [serviceFile, fileOf(`server${index + 1}.private`)];
        return new ServerProcess([CLI, command, ...files, `data=${folder}`]);
      });
      return servers.map(({ pid }) => pid);
    },
    kill: () => Promise.all(servers.map((server) => server.stop('SIGKILL'))),
    /** Connecting earlier would add the client's back-off to a restart. */
    untilReady: () => waitFor('the servers to start', isMajorityReady),
  };
}

export async function deployStore(settings: Settings = {}): Promise<StoreDeployment> {
  const { serviceFile, untilReady, ...servers } = await deployService(STORE, settings);
  return {
    ...servers,
    async connect() {
      await untilReady();
      const store = await StoreClient.connect(serviceFile, CLIENT_OPTIONS);
      return {
        get: (key) => store.get(keyName(key)),
        set: (key, value) => store.set(keyName(key), value),
        close: () => store.close(),
      };
    },
    clientProgram: CLIENT_PROGRAM,
    target: async () => ({ type: 'service', serviceFile }),
    getCommand: (key) => [process.execPath, CLI, 'kv', 'get', serviceFile, keyName(key)],
  };
}

export async function deployHashTable(): Promise<Deployment> {
  const { serviceFile, untilReady, ...servers } = await deployService(HASH_TABLE, {});
  return {
    ...servers,
    async connect() {
      await untilReady();
      const table = await ShtClient.connect(serviceFile, CLIENT_OPTIONS);
      return {
        get: (key) => table.get(scramble(key)),
        set: (key, value) => table.set(scramble(key), value),
        close: () => table.close(),
      };
    },
  };
}
