/**
 * # Servers of a described system
 *
 * Runs a host of a system's implementation as a server, as lock-server does for the lock.
 */

import type {
  CallObserver,
  HostAdapter,
  RunningHost,
} from '../../../impl/framework/runningHost.ts';
import { layoutOf } from '../../../impl/network/wire/messageLayout.ts';
import {
  COMMON_OPTIONS,
  DATA,
  MEMORY,
  ORIGINAL_OPTIONS,
} from '../../../impl/server/commonOptions.ts';
import { serverLogStyle } from '../../../impl/server/errorLines.ts';
import { type Surroundings, serve } from '../../../impl/server/serve.ts';
import { FILES, serverArguments } from '../../../impl/server/serverArguments.ts';
import { commonSettings, waitForFiles } from '../../../impl/server/start.ts';
import { AFRESH_ADVICE } from '../../../impl/storage/manifest.ts';
import {
  type OptionValues,
  parseKeyValues,
  type ValueKind,
} from '../../../impl/support/keyValue.ts';
import { formatLogLine } from '../../../impl/support/logLine.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type { ServerDefinition } from './serving.ts';

const MAX_MESSAGE_BYTES = 1024 * 1024;

/**
 * Runs a server until it is stopped, and returns the exit code. Throws a {@link UsageError} if the arguments or files
 * are invalid, or if the server cannot listen or record. `watch` is notified of every call of the host.
 */
export async function runServer(
  {
    serviceType,
    acceptsClients,
    settings,
    isDurable,
    crashRules,
    needsReliable,
    messages,
    createHost,
  }: ServerDefinition,
  args: readonly string[],
  surroundings: Surroundings,
  watch?: CallObserver,
): Promise<0 | 1> {
  const serverOptions = {
    ...ORIGINAL_OPTIONS,
    ...COMMON_OPTIONS,
    ...(isDurable && DATA),
  };
  const conflicts = findConflicts(Object.keys(settings), [...Object.keys(serverOptions), ...FILES]);
  for (const conflict of conflicts.values()) {
    surroundings.stderr.write(`${formatLogLine(serverLogStyle(args), `WARNING - ${conflict}`)}\n`);
  }
  const settingOptions = Object.fromEntries(
    Object.entries(settings).map(([name, values]) => [name, oneOf(values, conflicts.get(name))]),
  );
  const allOptions = { ...settingOptions, ...serverOptions };
  const { options, ...files } = serverArguments(args, Object.keys(allOptions));
  // A key that names both a setting and an option must have one of the setting's values.
  const values: Readonly<Record<string, unknown>> = parseKeyValues(options, {
    ...allOptions,
    ...settingOptions,
  });
  const given: OptionValues<typeof serverOptions> = Object.fromEntries(
    Object.entries(parseKeyValues(options, allOptions)).filter(([key]) => key in serverOptions),
  );
  const preliminary = { ...given, ...(!isDurable && { data: MEMORY }) };
  const parsed = await waitForFiles({ options, ...files }, preliminary, surroundings);
  const common = commonSettings(serviceType, files, parsed);
  const { service, me } = common;
  const chosenSettings = Object.fromEntries(
    Object.entries(settings).map(([name, [first]]) => [name, values[name] ?? first]),
  ) as Readonly<Record<string, SettingValue>>;
  const hosts = service.servers.map(({ endPoint }) => endPoint);
  const mayRestart = crashRules?.mayRestart(hosts.indexOf(me.endPoint), hosts.length) !== false;
  let host: HostAdapter<RunningHost> | undefined;
  return serve(
    {
      ...common,
      awaitsAllPeers: !isDurable,
      restartError: mayRestart ? undefined : RESTART_ERROR,
      acceptClients: acceptsClients,
      longestMessage: MAX_MESSAGE_BYTES,
      parameters: chosenSettings,
      sharedOptions: chosenSettings,
      messages: messages && layoutOf(messages),
      beforeReady(print) {
        if (needsReliable?.(hosts, chosenSettings)) print(UNRELIABLE_WARNING);
        const forgotten = host?.forgotten;
        if (forgotten === undefined) return;
        throw new UsageError(
          `After a restart the host has a different \`${forgotten}\` than it had before, and might break what it has `
            + 'promised: `create` must restore every field of its second argument',
        );
      },
      createHost(_announce, _flow, storage) {
        host = createHost(me.endPoint, hosts, chosenSettings, storage);
        host.watch = watch;
        return host;
      },
    },
    surroundings,
  );
}

const RESTART_ERROR =
  'This server has run before, and its role has no `durable`, so it would break what it has promised. Declare that, '
  + `even as [], and check the description again. ${AFRESH_ADVICE}`;

export const UNRELIABLE_WARNING =
  'WARNING - The description relies on a reliable network. Servers lose messages when a connection breaks.';

/** Returns a message for each setting that has the key of an option or of another setting. Keys are case-insensitive. */
function findConflicts(
  settings: readonly string[],
  options: readonly string[],
): ReadonlyMap<string, string> {
  const owners = new Map(options.map((key) => [key, `the server's option ${key}=`]));
  const conflicts = new Map<string, string>();
  for (const name of settings) {
    const owner = owners.get(name.toLowerCase());
    if (owner === undefined) owners.set(name.toLowerCase(), `the setting \`${name}\``);
    else
      conflicts.set(
        name,
        `The setting \`${name}\` has the same key as ${owner}; rename it in the description`,
      );
  }
  return conflicts;
}

const oneOf = (values: readonly SettingValue[], conflict?: string): ValueKind<SettingValue> => ({
  mustBe: `must be one of ${values.join(', ')}${conflict === undefined ? '' : `. ${conflict}`}`,
  read: (input) => values.find((value) => String(value) === input),
});
