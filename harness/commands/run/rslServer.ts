import type { Command } from 'commander';
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { serverHelp } from '../../../impl/main/rsl/serverHelp.ts';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { addKeyValueArguments } from '../keyValueArguments.ts';

interface ServerProgram {
  readonly command: string;
  readonly description: string;
  /** Loaders of the service classes that it can run, by service type. */
  readonly services: Readonly<Record<string, () => Promise<ServiceClass>>>;
}

const PROGRAMS: readonly ServerProgram[] = [
  {
    command: 'rsl-counter-server',
    description: 'run one replica of a counter',
    services: {
      IronRSLCounter: async () => (await import('../../../impl/apps/counter.ts')).CounterService,
    },
  },
  {
    command: 'rsl-kv-server',
    description: 'run one replica of a key-value store: IronRSLStore, or the original IronRSLKV',
    services: {
      IronRSLStore: async () => (await import('../../../impl/store/machine/store.ts')).StoreService,
      IronRSLKV: async () => (await import('../../../impl/apps/keyValue.ts')).KeyValueService,
    },
  },
];

export function register(program: Command): void {
  const positionals = {
    service: 'the service file, which lists the replicas',
    private: 'the private key file of this replica',
  };
  for (const { command, description, services } of PROGRAMS) {
    const types = Object.keys(services);
    const server = program
      .command(command)
      .description(description)
      .addHelpText('after', () => serverHelp(`ironfleet ${command}`, types[0] as string));
    addKeyValueArguments(server, positionals, async (args) => {
      const { requireServiceType } = await import('../../../impl/identity/identity.ts');
      const { runRslServer } = await import('../../../impl/main/rsl/server.ts');
      const { parseServerOptions, SERVER_KEYS } = await import(
        '../../../impl/main/rsl/serverOptions.ts'
      );
      const { waitForServiceFile } = await import('../../../impl/server/start.ts');
      const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
      const serverArgs = serverArguments(args, SERVER_KEYS);
      await serveInProcess(async (context) => {
        const options = parseServerOptions(serverArgs.options);
        const service = await waitForServiceFile(serverArgs, options, context);
        requireServiceType(service, ...types);
        const serviceClass = await (services[service.serviceType] as () => Promise<ServiceClass>)();
        return runRslServer(serviceClass, serverArgs, context);
      }, serverArgs.options);
    });
  }
}
