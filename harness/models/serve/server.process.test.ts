import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { defineSystem } from '../defineSystem.ts';
import { runServer } from './server.ts';

const folder = testFolder();
let service: TestService;

beforeAll(async () => {
  service = await TestService.create('Idle', join(folder, 'idle'), { count: 1, useSsl: false });
});

afterEach(() => vi.unstubAllEnvs());

/** Runs a server until it is ready. Returns its log, and the settings that its host got. */
async function serve(settings, ...options: readonly string[]) {
  const result = { log: '', settings: undefined };
  const { serving } = defineSystem({
    name: 'idle',
    settings,
    messages: {},
    initial: () => ({}),
    actions: { idle() {} },
    invariants: { holds: () => true },
    implementation: {
      create(context) {
        result.settings = context.settings;
        return { receive() {} };
      },
      state: () => ({}),
    },
  });
  const stopping = new AbortController();
  const output = new PassThrough().on('data', (chunk) => {
    result.log += chunk;
    if (result.log.includes('[[READY]]')) setImmediate(() => stopping.abort());
  });
  const args = [service.serviceFile, service.privateKeyFile(1), ...options];
  await runServer(serving, args, { stdout: output, stderr: output, signal: stopping.signal });
  return result;
}

test.each(['port', 'Port'])('a port does not become the value of a setting `%s`', async (name) => {
  const error = /must be one of 1, 2\. .* the server's option port=; rename it/;
  await expect(serve({ [name]: [1, 2] }, 'PORT=4001')).rejects.toThrow(error);
  vi.stubEnv('IRONFLEET_PORT', '4001');
  await expect(serve({ [name]: [1, 2] })).rejects.toThrow(error);
});

test.each([
  [{ port: [1, 2] }, [], { port: 1 }],
  [{ maxClients: [1, 2] }, ['maxclients=2'], { maxClients: 2 }],
  [{ verbose: [false, true] }, ['verbose=true'], { verbose: true }],
  [{ service: ['x', 'y'] }, ['service=y'], { service: 'y' }],
  [{ timeout: [1, 2], timeOut: [1, 2] }, ['timeout=2'], { timeout: 2, timeOut: 1 }],
])(
  'a server with the settings %j and the options %j warns, and starts',
  async (declared, options, expected) => {
    const { log, settings } = await serve(declared, ...options);
    expect(log).toMatch(/WARNING - The setting .* has the same key as/);
    expect(settings).toEqual(expected);
  },
);

test('without durable fields, a setting `data` is not a data folder', async () => {
  const { log, settings } = await serve({ data: [1, 2] }, 'data=2');
  expect(log).not.toContain('The setting');
  expect(settings).toEqual({ data: 2 });
});
