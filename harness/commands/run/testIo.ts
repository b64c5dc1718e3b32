import type { Command } from 'commander';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { addKeyValueArguments } from '../keyValueArguments.ts';

const HELP = `
Settings (keys in any case):
  addr=HOST      address to listen on      (from the private key file)
  port=PORT      port to listen on         (from the private key file)
  verbose=BOOL   log rejected peers and unreachable servers (false)

Start it once for each server of a service, with that server's private key file. Every second it
sends a message to one of the servers, possibly itself, and prints each received message and sender.
Ctrl-C stops it.

Example, after \`ironfleet create-certs name=MyTest type=Test ...\`:
  $ npx ironfleet test-io certs/MyTest.Test.service.txt certs/MyTest.Test.server1.private.txt
`;

export function register(program: Command): void {
  const command = program
    .command('test-io')
    .description(
      'test the transport: send messages to the servers of a service and print what arrives',
    )
    .addHelpText('after', HELP);
  const positionals = {
    service: "the service file, which lists the service's servers",
    private: 'the private key file of this server',
  };
  addKeyValueArguments(command, positionals, run);
}

async function run(args: readonly string[]): Promise<void> {
  const { flag, parseKeyValues, port } = await import('../../../impl/support/keyValue.ts');
  const { hostAddress } = await import('../../../impl/identity/hostAddress.ts');
  const identity = await import('../../../impl/identity/identity.ts');
  const { testIo } = await import('../../../impl/network/testIo.ts');
  const { stopSignal } = await import('../../../impl/server/stopSignals.ts');
  const kinds = { addr: hostAddress, port, verbose: flag };
  const serverArgs = serverArguments(args, Object.keys(kinds));
  const options = parseKeyValues(serverArgs.options, kinds);
  await testIo(
    {
      service: identity.readServiceIdentity(serverArgs.serviceFile),
      me: identity.readPrivateIdentity(serverArgs.privateKeyFile),
      host: options.addr,
      port: options.port,
      print: (line) => process.stdout.write(`${line}\n`),
      log: options.verbose ? (line) => process.stderr.write(`${line}\n`) : undefined,
    },
    stopSignal(),
  );
}
