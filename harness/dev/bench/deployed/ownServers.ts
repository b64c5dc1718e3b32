/** # The store and the hash table, deployed as the manual describes */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '../../testing/pages.ts';
import { freePorts, ServerProcess } from '../../testing/serverProcess.ts';
import { cliOf, importFrom } from '../checkout.ts';
import { newFolder } from '../machine.ts';
import {
  type Deployment,
  keyName,
  type StoreDeployment,
  scramble,
  TIMEOUT_MS,
  waitFor,
} from './deployment.ts';

const CLIENT_OPTIONS = { timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
const NAME = 'Bench';
export const STORE = { type: 'IronRSLStore', command: 'rsl-kv-server', count: 3 };
const HASH_TABLE = { type: 'IronSHT', command: 'sht-server', count: 1 };

interface Settings {
  readonly keys?: 'ed25519' | 'rsa';
  /** The built checkout whose servers and clients run. Defaults to this one. */
  readonly root?: string;
  /** The folder in which the servers record traces. */
  readonly traces?: string;
  readonly hasTls?: boolean;
  readonly nodeOptions?: readonly string[];
}

/** A baseline that rejects `keys=` gets its default keys. */
function createKeys(cli: string, args: readonly string[], keys: string): void {
  const create = (...more: readonly string[]) =>
    spawnSync(process.execPath, [cli, 'create-certs', ...args, ...more], { encoding: 'utf8' });
  if (create(`keys=${keys}`).status === 0) return;
  console.log(`${cli} rejects keys=${keys}, and gets its default keys`);
  const { status, stderr } = create();
  if (status !== 0) throw new Error(stderr);
}

export async function deployService(
  { type, command, count }: typeof STORE,
  { keys = 'ed25519', root = ROOT, traces, hasTls = true, nodeOptions = [] }: Settings,
) {
  const cli = cliOf(root);
  const directory = newFolder();
  const ports = await freePorts(count);
  const addresses = ports.flatMap((port, index) => [
    `addr${index + 1}=127.0.0.1`,
    `port${index + 1}=${port}`,
  ]);
  const security = hasTls ? 'admins=1' : 'usessl=false';
  const service = [`name=${NAME}`, `type=${type}`, security, `outputdir=${directory}`];
  createKeys(cli, [...service, ...addresses], keys);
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
    root,
    library: await importFrom<typeof import('../../../../impl/client.ts')>(root, 'impl/client'),
    folders,
    start() {
      servers = folders.map((folder, index) => {
        const files = [serviceFile, fileOf(`server${index + 1}.private`)];
        const trace = traces === undefined ? [] : [`trace=${join(traces, `${index + 1}.trace`)}`];
        return new ServerProcess([
          ...nodeOptions,
          cli,
          command,
          ...files,
          `data=${folder}`,
          ...trace,
        ]);
      });
      return servers.map(({ pid }) => pid);
    },
    output: () => servers.map(({ stdout }) => stdout).join(''),
    kill: () => Promise.all(servers.map((server) => server.stop('SIGKILL'))),
    stop: () => Promise.all(servers.map((server) => server.stop())),
    /** Connecting earlier would add the client's back-off to a restart. */
    untilReady: () => waitFor('the servers to start', isMajorityReady),
  };
}

export async function deployStore(settings: Settings = {}) {
  const { serviceFile, root, library, untilReady, ...servers } = await deployService(
    STORE,
    settings,
  );
  return {
    ...servers,
    async connect() {
      await untilReady();
      const store = await library.StoreClient.connect(serviceFile, CLIENT_OPTIONS);
      return {
        get: (key) => store.get(keyName(key)),
        set: (key, value) => store.set(keyName(key), value),
        deletePrefix: (prefix) => store.deletePrefix(prefix),
        close: () => store.close(),
      };
    },
    target: async () => ({ type: 'service', serviceFile, root }),
    getCommand: (key) => [process.execPath, cliOf(root), 'kv', 'get', serviceFile, keyName(key)],
  } satisfies StoreDeployment;
}

export async function deployHashTable(settings: Settings = {}): Promise<Deployment> {
  const { serviceFile, library, untilReady, ...servers } = await deployService(
    HASH_TABLE,
    settings,
  );
  return {
    ...servers,
    async connect() {
      await untilReady();
      const table = await library.ShtClient.connect(serviceFile, CLIENT_OPTIONS);
      return {
        get: (key) => table.get(scramble(key)),
        set: (key, value) => table.set(scramble(key), value),
        close: () => table.close(),
      };
    },
  };
}
