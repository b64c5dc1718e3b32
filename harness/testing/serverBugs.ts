/** # Deliberate bugs in the code around the hosts, which only campaigns of whole programs reach */
import type { Patch } from './mutants/mutant.ts';

export const SERVER_BUGS = {
  'a server that waits for its lease takes SIGTERM for a failure': {
    file: 'impl/server/serve.ts',
    find: 'if (error === signal.reason) return 0;',
    replace: '',
  },
  'relayed requests count as those of the server that relays them': {
    file: 'impl/network/relay.ts',
    find: "inboxes.open(client, 'client', OWNER)",
    replace: "inboxes.open(server, 'client', OWNER)",
  },
  'a replica that is started again does without its backup': {
    file: 'impl/rsl/restoring.ts',
    find: 'stored?.state === undefined',
    replace: 'stored === undefined',
  },
  'a scan skips keys that begin with the last one of a part': {
    file: 'impl/resp/listing.ts',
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
  'rsl-admin does not wait for servers that start': {
    file: 'harness/commands/cli/rslAdminCommand.ts',
    find: 'await whenServing(administrator, signal)',
    replace: 'await administrator.survey()',
  },
  'rsl-admin waits for a leader that an idle service does not replace': {
    file: 'impl/rsl/client/changeMembers.ts',
    find: 'await overseer.probe(survey);',
    replace: '',
  },
} as const satisfies Readonly<Record<string, Patch>>;
