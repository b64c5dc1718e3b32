/**
 * # Replicating a user-defined service
 *
 * Turns a service class into a server program. Each process that runs the program is one replica.
 */
import { basename } from 'node:path';
import { COLLECTOR, type ServiceClass } from '../../apps/service.ts';
import { serverLogStyle, usageErrorText } from '../../server/errorLines.ts';
import { isConfigured } from '../../server/optionSources.ts';
import { type ServerArguments, serverArguments } from '../../server/serverArguments.ts';
import { serveInProcess } from '../../server/serverProcess.ts';
import { environmentMessage } from '../../support/environmentError.ts';
import { forThisShell } from '../../support/shellQuote.ts';
import { UsageError } from '../../support/usageError.ts';
import { serviceTypeOf } from './ownService.ts';
import { runRslServer } from './server.ts';
import { serverHelp } from './serverHelp.ts';
import { SERVER_KEYS } from './serverOptions.ts';

/**
 * Runs one replica of the service in this process, with the process's arguments, until a signal stops it. Sets the exit
 * code: 0 for a clean stop, 1 for a failure, 2 for a usage error.
 *
 * @throws TypeError if `serviceClass` is not a valid service class.
 *
 * @example
 * // Keeps the latest request, and replies with the one before.
 * class Swap implements Service {
 *   static readonly serviceName = 'Swap';
 *   static initialize = () => new Swap(new Uint8Array());
 *   static deserialize = (state: Uint8Array) => new Swap(state);
 *   #value: Uint8Array;
 *
 *   constructor(value: Uint8Array) {
 *     this.#value = new Uint8Array(value);
 *   }
 *   serialize(): Uint8Array {
 *     return this.#value;
 *   }
 *   handleRequest(request: Uint8Array): Uint8Array {
 *     const previous = this.#value;
 *     this.#value = new Uint8Array(request);
 *     return previous;
 *   }
 * }
 *
 * await defineServer(Swap);
 */
export async function defineServer(
  serviceClass: ServiceClass,
  args: readonly string[] = process.argv.slice(2),
): Promise<void> {
  requireServiceClass(serviceClass);
  const collect: unknown = Reflect.get(globalThis, COLLECTOR);
  if (typeof collect === 'function') {
    collect(serviceClass);
    return;
  }
  const type = serviceTypeOf(serviceClass);
  const command = `node ${basename(process.argv[1] ?? 'server.js')}`;
  const isHelpWanted = args.some((arg) => arg === '--help' || arg === '-h');
  if (isHelpWanted || (args.length === 0 && !isConfigured())) {
    const usage = `Usage: ${command} <service> <private> [key=value...]`;
    const description = `One replica of the service ${serviceClass.serviceName}.`;
    const output = isHelpWanted ? process.stdout : process.stderr;
    output.write(`${usage}\n\n${description}\n${forThisShell(serverHelp(command, type))}\n`);
    process.exitCode = isHelpWanted ? 0 : 2;
    return;
  }
  try {
    const parsedArgs = parseArguments(args);
    await serveInProcess(
      (surroundings) => runRslServer(serviceClass, parsedArgs, surroundings),
      parsedArgs.options,
    );
  } catch (error) {
    const message = environmentMessage(error);
    if (message === undefined) throw error;
    process.stderr.write(usageErrorText(serverLogStyle(args), message));
    process.exitCode = 2;
  }
}

function requireServiceClass(serviceClass: ServiceClass): void {
  const { serviceName, initialize, deserialize, limitedTo } = serviceClass;
  if (typeof serviceName !== 'string' || !/^[\w.-]+$/.test(serviceName)) {
    throw new TypeError(
      'A service class must have a static serviceName of letters, digits, dots, _ and -',
    );
  }
  if (typeof initialize !== 'function' || typeof deserialize !== 'function') {
    throw new TypeError('A service class must have static methods initialize and deserialize');
  }
  if (limitedTo !== undefined && typeof limitedTo !== 'function') {
    throw new TypeError('The static limitedTo of a service class must be a method');
  }
}

function parseArguments(args: readonly string[]): ServerArguments {
  const flag = args.find((arg) => arg.startsWith('-'));
  if (flag !== undefined) {
    throw new UsageError(`There is no option ${flag}; add --help to list the options`);
  }
  return serverArguments(args, SERVER_KEYS);
}
