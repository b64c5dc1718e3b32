/** # Deliberate bugs in the code around the hosts, which only campaigns of whole programs reach */
import type { Patch } from './mutants/mutant.ts';

export const SERVER_BUGS = {
  'a server that stops waits for Redis clients to leave': {
    file: 'impl/resp/respServer.ts',
    find: 'for (const socket of this.#sockets) socket.destroy();',
    replace: '',
  },
  'replies go to the first server that has relayed a client': {
    file: 'impl/network/relay.ts',
    find: 'known?.server === server &&',
    replace: 'known !== undefined &&',
  },
  'a replica that is started again does without its backup': {
    file: 'impl/rsl/restoring.ts',
    find: 'stored?.state === undefined',
    replace: 'stored === undefined',
  },
  'a scan skips keys that begin with the last one of a part': {
    file: 'impl/resp/dataCommands.ts',
    find: 'Buffer.concat([last, Buffer.of(0)])',
    replace: 'after(last)',
  },
  'a Redis command is submitted again when its reply is late': {
    file: 'impl/resp/storeKeys.ts',
    find: 'client.request(encodeRequest(request), settlement, {',
    replace: `const again = () => queueMicrotask(() => client.request(encodeRequest(request), settlement));
      client.request(encodeRequest(request), { ...settlement, reject: again }, { timeout: 1000,`,
  },
  'the disk does not wait for its flush': {
    file: 'impl/storage/nodeDisk.ts',
    find: `      done(error ? explained('flush', this.#path, error) : undefined);
    });`,
    replace: '}); setImmediate(done, undefined);',
  },
} as const satisfies Readonly<Record<string, Patch>>;
