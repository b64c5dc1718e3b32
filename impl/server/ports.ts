/**
 * # The ports of a server
 *
 * One for the service, and those for monitoring tools and Redis clients where options say so.
 */
import { REQUESTS_VERSION } from '../apps/service.ts';
import { fingerprint } from '../identity/identity.ts';
import { lowLimitWarning } from '../network/openFiles.ts';
import { Transport } from '../network/transport.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';
import type { RespServer } from '../resp/respServer.ts';
import type { Extension, ServerSettings } from './serve.ts';
import { ServerMonitor } from './serverMonitor.ts';
import { type StartWait, whenPossible } from './startWait.ts';

export interface Ports {
  readonly transport: Transport;
  readonly monitor: ServerMonitor | undefined;
  readonly redis: RespServer | undefined;
  readonly extension: Extension | undefined;
  close(): Promise<void>;
}

/**
 * Opens all ports, that of the service last, and waits for those that are in use. Throws a {@link UsageError} if the
 * server cannot listen where it should; then all are closed.
 */
export async function openPorts(settings: ServerSettings, wait: StartWait): Promise<Ports> {
  const { signal, tell } = wait;
  const { service, me, addr: host, port, acceptClients, longestMessage } = settings;
  const { longestRequest = longestMessage, heartbeatMs, requestsVersion = 1 } = settings;
  const terms = settings.sharedOptions && {
    parameters: {
      ...settings.sharedOptions,
      servicefile: fingerprint(service),
      // Servers of earlier releases would not notice that members change, so they are refused.
      ...(settings.members && { members: true }),
      // Nor do they know what later ones can be asked.
      ...(requestsVersion > 1 && { [REQUESTS_VERSION]: requestsVersion }),
    },
    warn: tell,
  };
  const { transport, listen } = Transport.prepare({
    ...{ service, me, host, port, acceptClients, terms, heartbeatMs },
    log: settings.verbose ? tell : undefined,
    limits: { payloadBytes: longestMessage, clientPayloadBytes: longestRequest },
  });
  const extension = settings.createExtension?.(transport);
  let monitor: ServerMonitor | undefined;
  let redis: RespServer | undefined;
  const close = async (): Promise<void> => {
    monitor?.close();
    transport.leave();
    await Promise.all([redis?.close(), transport.close()]);
  };
  try {
    const { http, resp } = settings;
    if (http !== undefined) {
      const open = () => ServerMonitor.open(http, settings, transport, signal);
      monitor = await whenPossible(open, wait);
    }
    if (resp !== undefined) {
      // Servers without Redis clients need not load what serves them.
      const { serveRedisClients } = await import('../resp/serveRedisClients.ts');
      redis = await whenPossible(
        () => serveRedisClients(resp, transport, me, tell, extension?.forgottenEvents),
        wait,
      );
      monitor?.metrics.addRedisClients(redis);
    }
    await whenPossible(listen, wait);
    const shortage = acceptClients ? lowLimitWarning(DEFAULT_LIMITS.clients) : undefined;
    if (shortage !== undefined) tell(shortage);
    return { transport, monitor, redis, extension, close };
  } catch (error) {
    await close();
    throw error;
  }
}
