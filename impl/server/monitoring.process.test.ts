import { request } from 'node:http';
import { connect } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { until } from '../../harness/dev/testing/servers/transports.ts';
import { portAddress } from '../network/addresses/extraPort.ts';
import { type MonitoringSource, openMonitoring } from './serverMonitor.ts';

describe('an HTTP address', () => {
  test.each([
    ['4211', { host: '127.0.0.1', port: 4211 }],
    ['0.0.0.0:4211', { host: '0.0.0.0', port: 4211 }],
    ['[::1]:4211', { host: '::1', port: 4211 }],
    ['kv1.example.org:80', { host: 'kv1.example.org', port: 80 }],
  ])('%s', (text, address) => expect(portAddress(4211).read(text)).toEqual(address));

  test.each(['', 'localhost', '0', '65536', ':4211', 'http://a:80', 'a b:80'])(
    'rejects %j',
    (text) => expect(portAddress(4211).read(text)).toBeUndefined(),
  );
});

describe('the monitoring server', () => {
  const answers: MonitoringSource = {
    hasStarted: () => true,
    waitsFor: () => undefined,
    status: () => ({ keys: 1 }),
    metrics: async () => 'a 1\n',
  };
  const open: { close(): void }[] = [];

  afterEach(() => {
    for (const { close } of open.splice(0)) close();
  });

  async function startServer(overrides: Partial<MonitoringSource> = {}): Promise<number> {
    const [port = 0] = await freePorts(1);
    open.push(await openMonitoring({ host: '127.0.0.1', port }, { ...answers, ...overrides }));
    return port;
  }

  function fetchPath(port: number, path: string, options = {}): Promise<readonly [number, string]> {
    return new Promise((resolve, reject) => {
      request({ port, path, ...options }, async (response) => {
        const chunks = await response.toArray();
        resolve([response.statusCode ?? 0, Buffer.concat(chunks).toString()]);
      })
        .on('error', reject)
        .end();
    });
  }

  test('names its limit of connections', async () => {
    const limits: string[] = [];
    const port = await startServer({ onLimit: (text) => void limits.push(text) });
    for (let count = 0; count < 33; count++) {
      const socket = connect(port, '127.0.0.1').on('error', () => {});
      open.push({ close: () => socket.destroy() });
    }
    await until(() => limits.length > 0);
    expect(limits).toEqual([expect.stringMatching(/^http= .* limit of 32/)]);
  });

  test('serves each endpoint', async () => {
    const port = await startServer();
    expect(await fetchPath(port, '/livez')).toEqual([200, 'ok\n']);
    expect(await fetchPath(port, '/readyz?verbose')).toEqual([200, 'ok\n']);
    expect(await fetchPath(port, '/status')).toEqual([200, '{\n  "keys": 1\n}\n']);
    expect(await fetchPath(port, '/metrics')).toEqual([200, 'a 1\n']);
    expect(await fetchPath(port, '/metrics', { method: 'HEAD' })).toEqual([200, '']);
  });

  test('reports why it is not ready', async () => {
    const port = await startServer({ waitsFor: () => 'This server is starting' });
    expect(await fetchPath(port, '/readyz')).toEqual([503, 'This server is starting\n']);
    expect(await fetchPath(port, '/livez')).toEqual([200, 'ok\n']);
  });

  test('is not alive before it has read its data', async () => {
    const port = await startServer({ hasStarted: () => false });
    expect(await fetchPath(port, '/livez')).toEqual([503, 'This server is starting\n']);
  });

  test('survives bad requests and failing handlers', async () => {
    const port = await startServer({
      metrics: () => Promise.reject(new Error('broken')),
      status: () => {
        throw new Error('broken');
      },
    });
    expect(await fetchPath(port, '/')).toEqual([404, expect.stringContaining('/metrics')]);
    expect(await fetchPath(port, '/metrics', { method: 'POST' })).toEqual([
      405,
      expect.any(String),
    ]);
    expect(await fetchPath(port, '/metrics')).toEqual([500, 'Error: broken\n']);
    expect(await fetchPath(port, '/status')).toEqual([500, 'Error: broken\n']);
    const headers = { long: 'x'.repeat(20_000) };
    expect(await fetchPath(port, '/livez', { headers })).toEqual([431, '']);
    expect(await fetchPath(port, '/livez')).toEqual([200, 'ok\n']);
  });

  test('reports that its port is in use', async () => {
    const port = await startServer();
    await expect(openMonitoring({ host: '127.0.0.1', port }, answers)).rejects.toThrow(
      `Cannot answer HTTP at 127.0.0.1:${port}: another program uses this port`,
    );
  });
});
