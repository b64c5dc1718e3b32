/** # The pause in which replicas compare the state of a user's class */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';

const CUSTOMERS_PER_MEGABYTE = 10_500;
const CALL_INTERVAL_MS = 5;

/** Until the request `grow`, the snapshot is empty. The program prints the size and duration of each full one. */
const programOf = (customers: number): string => `
  import { defineServer } from '${new URL('../../../impl/index.js', import.meta.url)}';
  const customers = Array.from({ length: ${customers} }, (_, id) =>
    ({ id, name: 'Customer ' + id, email: 'customer' + id + '@example.com', country: 'NL', points: 0 }));
  let hasGrown = false;
  const app = {
    serialize() {
      const startedAt = performance.now();
      const state = Buffer.from(JSON.stringify(hasGrown ? customers : []));
      if (hasGrown) console.log('serialized', state.length, performance.now() - startedAt);
      return state;
    },
    handleRequest(request) {
      hasGrown ||= request.length > 0;
      return request;
    },
  };
  await defineServer({ serviceName: 'Counter', initialize: () => app, deserialize: () => app });`;

async function measurePause(megabytes: number): Promise<Row> {
  const program = join(newFolder(), 'customers.mjs');
  writeFileSync(program, programOf(megabytes * CUSTOMERS_PER_MEGABYTE));
  const settings = { program: [program], isDurable: true, useSsl: true };
  const { service, servers, stop } = await startService('IronRSLCounter', settings);
  const output = (): string => servers.map(({ stdout }) => stdout).join('');
  const countLeaders = (): number => output().split(LEADER_LINE).length;
  const serialized = () => [...output().matchAll(/serialized (\d+) (\S+)/g)];
  const client = await RslClient.connect(service.serviceFile, { timeout: 60_000 });
  await client.submit(Buffer.from('grow'));
  const leadersBefore = countLeaders();
  let longestMs = 0;
  for (let callsLeft = 200; callsLeft > 0; await sleep(CALL_INTERVAL_MS)) {
    const startedAt = performance.now();
    await client.submit(new Uint8Array());
    longestMs = Math.max(longestMs, performance.now() - startedAt);
    if (serialized().length >= servers.length) callsLeft--;
  }
  const elections = countLeaders() - leadersBefore;
  client.close();
  await stop('SIGKILL');
  const serializeMs = Math.max(...serialized().map(([, , ms]) => Number(ms)));
  const bytes = Number(serialized()[0]?.[1]);
  return [bytes / 1e6, longestMs, serializeMs, { ratio: longestMs / serializeMs }, elections];
}

export const COMPARED_STATE: Benchmark = {
  name: 'compared-state',
  parameters: 'MEGABYTES',
  title: 'Comparing a large state',
  method: `
    Three durable servers run a class that has no method \`snapshot\`, and whose \`serialize\` calls \`JSON.stringify\`. One
    client sends requests until all have compared their states. Each row is one run.`,
  async measure({ quick, runs, numbers: [megabytes = quick ? 1 : 100] }) {
    const rows: Row[] = [];
    for (let run = 0; run < runs; run++) rows.push(await measurePause(megabytes));
    const columns = ['state, MB', 'longest call', 'serialize', 'ratio', 'elections'];
    return [{ caption: 'The pause in milliseconds', columns, rows }];
  },
};
