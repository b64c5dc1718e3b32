/**
 * # A server that can be asked how it is
 *
 * Brings together what monitoring tools are answered.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { RELEASE } from '../commandLine/release.ts';
import { VERSION } from '../commandLine/version.ts';
import type { Host } from '../framework/io.ts';
import { countReachable, formatReachable } from '../network/reachabilityReport.ts';
import type { Transport } from '../network/transport.ts';
import { listenAt, type PortAddress } from './extraPort.ts';
import { type Health, healthOf } from './health.ts';
import type { Metrics } from './metrics.ts';
import type { ServerSettings } from './serve.ts';

export class ServerMonitor {
  readonly metrics: Metrics;
  readonly #settings: ServerSettings;
  readonly #transport: Transport;
  readonly #signal: AbortSignal;
  #hasStarted = false;
  /** Once it serves. */
  #host: Host | undefined;
  #health: () => Health = () => healthOf(undefined);
  #close = (): void => {};

  private constructor(
    metrics: Metrics,
    settings: ServerSettings,
    transport: Transport,
    signal: AbortSignal,
  ) {
    this.metrics = metrics;
    this.#settings = settings;
    this.#transport = transport;
    this.#signal = signal;
  }

  /** Throws a UsageError if it cannot listen at this address. */
  static async open(
    address: PortAddress,
    settings: ServerSettings,
    transport: Transport,
    signal: AbortSignal,
  ): Promise<ServerMonitor> {
    // Servers that are not asked need not load what counts.
    const { Metrics } = await import('./metrics.ts');
    const { service, me } = settings;
    const { friendlyName, serviceType } = service;
    const names = { service: friendlyName, type: serviceType, server: me.friendlyName };
    const metrics = new Metrics(transport, names);
    const monitor = new ServerMonitor(metrics, settings, transport, signal);
    const { close } = await openMonitoring(address, {
      hasStarted: () => monitor.#hasStarted,
      waitsFor: () => monitor.#waitsFor(),
      status: () => monitor.#status(),
      metrics: () => metrics.text(),
    });
    monitor.#close = close;
    return monitor;
  }

  /** The server has read its data. It may still wait for others. */
  started(): void {
    this.#hasStarted = true;
  }

  /** The server serves from now on. */
  serves(host: Host, health: () => Health): void {
    this.#host = host;
    this.#health = health;
    this.metrics.addHost(host, health);
  }

  close(): void {
    this.#close();
  }

  #waitsFor(): string | undefined {
    if (this.#signal.aborted) return 'This server is stopping';
    if (this.#host === undefined) return STARTING;
    const found = this.#reached();
    return found?.needed === undefined || found.reached >= found.needed
      ? undefined
      : formatReachable(found);
  }

  #reached() {
    const { me, quorum } = this.#settings;
    return countReachable(this.#transport, { me: me.endPoint, quorum, host: this.#host });
  }

  #status(): object {
    const { service, me } = this.#settings;
    const { reached } = this.#transport;
    const waitsFor = this.#waitsFor();
    return {
      service: service.friendlyName,
      type: service.serviceType,
      server: me.friendlyName,
      version: VERSION,
      release: RELEASE,
      pid: process.pid,
      isReady: waitsFor === undefined,
      ...(waitsFor !== undefined && { waitsFor }),
      servers: this.#transport.service.servers.map(({ friendlyName, endPoint }) => ({
        name: friendlyName,
        isReached: endPoint === me.endPoint || reached.has(endPoint),
      })),
      ...this.#health(),
    };
  }
}

// What monitoring tools ask a server. With `http=` a server answers four questions, in plain HTTP and to everyone who
// reaches the address:
//
//     /livez      whether its process has started and works
//     /readyz     whether it can serve
//     /status     how it is doing, as JSON
//     /metrics    what it counts and measures, in the text format of Prometheus
//
// While a server reads its data it answers nothing, for as long as that takes. So `/livez` succeeds only after that:
// who asks has more patience until it has succeeded once.
//
// The answers have no keys, no values and no secrets.

/** What a server can say of itself. */
export interface Answers {
  /** Whether it has read its data, and answers in time from now on. */
  hasStarted(): boolean;
  /** Why it cannot serve now; nothing if it can. */
  waitsFor(): string | undefined;
  status(): object;
  metrics(): Promise<string>;
}

export const STARTING = 'This server is starting';

const TEXT = 'text/plain; charset=utf-8';
const METRICS = 'text/plain; version=0.0.4; charset=utf-8';

/** Enough for monitoring tools, which ask every few seconds. Times are in milliseconds. */
const LIMITS = {
  connections: 32,
  requestMs: 5_000,
  idleMs: 60_000,
  headerBytes: 8 * 1024,
};

/** Answers until it is closed. Throws a UsageError if it cannot listen there. */
export async function openMonitoring(
  address: PortAddress,
  answers: Answers,
): Promise<{ close(): void }> {
  const server = createServer(
    {
      headersTimeout: LIMITS.requestMs,
      requestTimeout: LIMITS.requestMs,
      keepAliveTimeout: LIMITS.idleMs,
      maxHeaderSize: LIMITS.headerBytes,
    },
    (request, response) => {
      answer(request, response, answers).catch((error: unknown) => {
        // The server goes on, whatever is wrong with what it says of itself.
        response.writeHead(500, { 'content-type': TEXT }).end(`${String(error)}\n`);
      });
    },
  );
  server.maxConnections = LIMITS.connections;
  await listenAt(server, address, { option: 'http', what: 'HTTP' });
  return {
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

async function answer(
  { method, url = '' }: IncomingMessage,
  response: ServerResponse,
  answers: Answers,
): Promise<void> {
  const reply = (code: number, body: string, type = TEXT): void => {
    response.writeHead(code, { 'content-type': type, 'cache-control': 'no-store' });
    response.end(method === 'HEAD' ? undefined : body);
  };
  if (method !== 'GET' && method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD');
    reply(405, 'Only GET and HEAD are answered\n');
    return;
  }
  switch (url.split('?')[0]) {
    case '/livez': {
      const isAlive = answers.hasStarted();
      reply(isAlive ? 200 : 503, isAlive ? 'ok\n' : `${STARTING}\n`);
      return;
    }
    case '/readyz': {
      const reason = answers.waitsFor();
      reply(reason === undefined ? 200 : 503, `${reason ?? 'ok'}\n`);
      return;
    }
    case '/status':
      reply(200, `${JSON.stringify(answers.status(), undefined, 2)}\n`, 'application/json');
      return;
    case '/metrics':
      reply(200, await answers.metrics(), METRICS);
      return;
    default:
      reply(404, 'There are /livez, /readyz, /status and /metrics\n');
  }
}
