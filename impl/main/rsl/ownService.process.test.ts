import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { removeFolder } from '../../../harness/dev/testing/platform.ts';
import { CLI, ironfleet, killServers } from '../../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../../harness/dev/testing/servers/testService.ts';
import { RslClient } from '../../rsl/client/client.ts';
import { Backup } from '../../storage/backup.ts';
import { manifestIn } from '../../storage/dataFolder.ts';

afterEach(killServers);

const built = (path: string) => JSON.stringify(new URL(path, pathToFileURL(CLI)));

async function deploy(count: number) {
  const folder = mkdtempSync(join(tmpdir(), 'own-service-'));
  onTestFinished(() => removeFolder(folder));
  const program = join(folder, 'bank.mjs');
  writeFileSync(
    program,
    `import { defineServer } from ${built('../impl/index.js')};
     import { bankService } from ${built('dev/testing/rsl/bank.js')};
     const reply = (balance) => (balance === -13 ? balance.unlucky() : String(balance + wait(balance)));
     await defineServer(bankService({ reply, ...JSON.parse(process.env.BANK_CODE ?? '{}') }));
     function wait(balance) {
       if (balance === -666) process.kill(process.pid, 'SIGKILL');
       const { costMs = 0 } = JSON.parse(process.env.BANK_CODE ?? '{}');
       return Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, costMs) && 0;
     }`,
  );
  const service = await TestService.create('IronRSLCounter', folder, { count, program: [program] });
  const data = (number: number) => join(folder, `data${number}`);
  const launch = (number: number, code: object, ...options: string[]) =>
    service.start(number, [`data=${data(number)}`, ...options], {
      env: { BANK_CODE: JSON.stringify(code) },
    });
  let client: RslClient | undefined;
  onTestFinished(() => client?.close());
  return {
    service,
    program,
    data,
    launch,
    async start(...args: Parameters<typeof launch>) {
      const server = launch(...args);
      await server.printed('[[READY]]');
      return server;
    },
    async deposit(amount: number, options = {}) {
      client ??= await RslClient.connect(service.serviceFile, { timeout: 60_000 });
      return Number(Buffer.from(await client.submit(Buffer.from(`${amount}`), options)).toString());
    },
  };
}

const contentsOf = (folder: string) =>
  readdirSync(folder)
    .filter((name) => !/^(lock|lease)-/.test(name))
    .map((name) => [name, readFileSync(join(folder, name), 'base64')]);

test('a refused start changes no file, and the way out keeps the balance', async () => {
  const { start, launch, deposit, data } = await deploy(1);
  const strict = { limit: 500, requestsVersion: 2 };
  let server = await start(1, {}, 'window=4');
  // The small window forces checkpoints.
  for (const amount of [900, ...Array(10).fill(15)]) await deposit(amount);
  await server.stop('SIGKILL');
  const before = contentsOf(data(1));
  const rejection = (text: string) => ({ code: 2, stderr: expect.stringContaining(text) });
  expect(await launch(1, strict, 'window=4').ended).toMatchObject(rejection('acceptreplay=1'));
  expect(contentsOf(data(1))).toEqual(before);

  server = await start(1, {}, 'window=4');
  await deposit(0);
  await server.stop();
  server = await start(1, strict, 'window=4');
  expect(await deposit(900)).toBe(1050);
  await server.stop();
  expect(await launch(1, {}, 'window=4').ended).toMatchObject(rejection('a state of version 2'));
});

test('a call that ends the process fails after three restarts, and no recovery repeats it', async () => {
  const { start, launch, deposit } = await deploy(1);
  const first = await start(1, {});
  await deposit(4);
  const poison = deposit(-670).catch((error) => error);
  await first.ended;
  for (const _ of [2, 3]) await launch(1, {}).ended;
  const survivor = await start(1, {});
  expect(await poison).toMatchObject({ name: 'ServiceError' });
  expect(await deposit(1)).toBe(5);
  expect((await survivor.stop('SIGKILL')).stderr).toContain('the request is skipped');
  const restarted = await start(1, {});
  expect(await deposit(1)).toBe(6);
  expect((await restarted.stop()).stderr).toBe('');
});

test('an exception undoes its call, and recovery, traces and data agree', async () => {
  const { start, deposit, service, program, data } = await deploy(1);
  const trace = `trace=${service.traceFile(1)}`;
  let server = await start(1, {}, trace);
  await expect(deposit(-13)).rejects.toMatchObject({ name: 'ServiceError', fate: 'not executed' });
  expect((await server.stop()).stderr).toMatch(/call has failed at .*bank\.mjs:3:.*unlucky/);
  server = await start(1, {}, trace);
  expect(await deposit(1)).toBe(1);
  await server.stop();
  expect(await ironfleet('check-trace', program, service.traceFile(1))).toMatchObject({ code: 0 });
  expect(await ironfleet('data', 'verify', program, data(1))).toMatchObject({ code: 0 });
});

test('a backup has the snapshot of the class, and the restored service undoes calls too', async () => {
  const [original, restored] = [await deploy(1), await deploy(1)];
  const file = `${original.data(1)}.backup`;
  await original.start(1, {});
  await original.deposit(7);
  expect(await ironfleet('backup', original.data(1), file)).toMatchObject({ code: 0 });
  expect(Buffer.concat([...Backup.open(file).chunks()]).toString()).toBe('7');
  await restored.start(1, {}, `restore=${file}`);
  await expect(restored.deposit(-20)).rejects.toMatchObject({ name: 'ServiceError' });
  expect(await restored.deposit(0)).toBe(7);
});

test('after a crash, changed code takes the state of an idle peer', {
  tags: ['deep'],
}, async () => {
  const { start, deposit, data } = await deploy(3);
  const [, , crashed] = await Promise.all([1, 2, 3].map((number) => start(number, {}, 'window=4')));
  for (let count = 0; count < 8; count++) await deposit(1);
  const file = `${data(3)}.backup`;
  const backUp = async () => (await ironfleet('backup', data(3), file, '--overwrite')).code;
  await expect.poll(backUp).toBe(0);
  await crashed.stop('SIGKILL');
  const changed = await start(3, { requestsVersion: 2 }, 'window=4');
  await expect.poll(backUp).toBe(0);
  expect((await changed.stop()).stdout).toMatch(/adoptState 1\b/);
});

test('with compatible=true, an exception stops the server', async () => {
  const { service, deposit } = await deploy(1);
  const server = service.start(1, ['compatible=true']);
  await server.printed('[[READY]]');
  deposit(-13).catch(() => {});
  expect(await server.ended).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/unlucky is not a function\. Repair the code at .*bank\.mjs:3:/),
  });
});

test('a leader drops the requests that were given up, as the protocol allows', async () => {
  const { start, deposit, service, program } = await deploy(3);
  const traces = [1, 2, 3].map((number) => service.traceFile(number));
  const servers = await Promise.all(
    traces.map((file, index) => start(index + 1, { costMs: 20 }, `trace=${file}`)),
  );
  for (let count = 0; count < 3; count++) await deposit(0);
  const drops = () =>
    traces.flatMap(
      (file) => readFileSync(file, 'utf8').match(/^.*"dropRequests".*"queue":.*/gm) ?? [],
    );
  let rounds = 0;
  while (drops().length === 0 && rounds++ < 20) {
    const controller = new AbortController();
    const calls = Array.from({ length: 100 }, () => deposit(1, { signal: controller.signal }));
    await Promise.race(calls);
    controller.abort();
    await Promise.allSettled(calls);
    await deposit(0);
  }
  expect(drops()).not.toEqual([]);
  expect(await deposit(0)).toBeLessThan(100 * rounds);
  await Promise.all(servers.map((server) => server.stop()));
  expect(await ironfleet('check-trace', program, ...traces)).toMatchObject({ code: 0 });
});

test('a new version rolls out, and back until all servers have it', {
  tags: ['deep'],
}, async () => {
  const { start, deposit, service, program } = await deploy(3);
  const run = (number: number, requestsVersion: number) =>
    start(number, { requestsVersion }, `trace=${service.traceFile(number)}`);
  const servers = await Promise.all([1, 2, 3].map((number) => run(number, 1)));
  await Promise.all(servers.map((server) => server.printed('Enough other servers')));
  const depositNew = () => deposit(0, { requestsVersion: 2 }).catch(({ name }) => name);
  let balance = 0;
  for (const [number, version] of [
    [3, 2],
    [2, 1],
    [3, 1],
    [3, 2],
    [2, 2],
    [1, 2],
  ]) {
    await servers[number - 1].stop();
    expect([await deposit(1), await depositNew()]).toEqual([++balance, 'ServersOutdatedError']);
    servers[number - 1] = await run(number, version);
    await expect.poll(async () => (await ironfleet('status', service.serviceFile)).code).toBe(0);
  }
  await expect.poll(depositNew).toBe(balance);
  for (const server of servers) await server.stop();
  expect(await ironfleet('check-trace', program, ...service.traceFiles)).toMatchObject({ code: 0 });
});

test('the id of the code covers its modules, but not their location', () => {
  const files = { 'a.mjs': 'export default 1', 'b.cjs': 'exports.fee = 1', 'c.json': '1' };
  const main = `import './a.mjs'; import './b.cjs'; import './c.json' with { type: 'json' };
    import { codeIdsOf } from ${built('../impl/main/rsl/codeId.js')};
    console.log(codeIdsOf(class {}).code);`;
  const idWith = (changed?: string) => {
    const folder = mkdtempSync(join(tmpdir(), 'code-id-'));
    onTestFinished(() => removeFolder(folder));
    for (const [name, text] of Object.entries({ ...files, 'main.mjs': main }))
      writeFileSync(join(folder, name), name === changed ? text.replace('1', '2') : text);
    return `${execFileSync(process.execPath, [join(folder, 'main.mjs')])}`;
  };
  const ids = [undefined, undefined, ...Object.keys(files)].map(idWith);
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2, 3, 4]);
});

test('the version is raised only when it is needed', {
  tags: ['deep'],
}, async () => {
  const { start, data } = await deploy(3);
  await (await start(1, {}, 'checksums=false')).stop();
  await (await start(1, { requestsVersion: 2 })).stop();
  expect(manifestIn(data(1))).not.toHaveProperty('requestsVersion');
});

test('status names a replica that has diverged, and the service goes on', {
  tags: ['deep'],
}, async () => {
  const { start, deposit, service } = await deploy(3);
  const servers = await Promise.all([start(1, {}), start(2, {}), start(3, { limit: 500 })]);
  await deposit(900);
  for (const server of servers)
    await expect.poll(() => server.stderr).toMatch(/majority disagrees with \S+server3\./);
  const { code, stdout } = await ironfleet('status', service.serviceFile);
  expect([code, stdout.match(/server\d(?=.*has diverged)/g)]).toEqual([1, ['server3']]);
  expect([1, 901]).toContain(await deposit(1));
});

test('restarts under load raise no alarm, and leave legal traces and data', {
  tags: ['deep'],
}, async () => {
  const { start, deposit, service, program, data } = await deploy(3);
  const run = (number: number) =>
    start(number, {}, 'window=8', `trace=${service.traceFile(number)}`);
  const servers = await Promise.all([1, 2, 3].map(run));
  let balance = await deposit(1);
  let isLoaded = true;
  const load = (async () => {
    for (; isLoaded; await sleep(balance % 5 === 0 ? 50 : 0))
      expect(await deposit(1)).toBe(++balance);
  })();
  const results = [];
  for (const signal of ['SIGTERM', 'SIGKILL', 'SIGTERM']) {
    for (const index of servers.keys()) {
      results.push(await servers[index].stop(signal));
      servers[index] = await run(index + 1);
      await expect.poll(() => balance).toBeGreaterThan(balance + 20);
    }
  }
  isLoaded = false;
  await load;
  for (const server of servers) results.push(await server.stop());
  expect(results.map(({ stderr }) => stderr).join()).not.toMatch(/diverged|saved state|ERROR/);
  expect(results.map(({ stdout }) => stdout).join()).toContain('takeCheckpoint');
  const legal = { code: 0, stdout: expect.stringContaining('LEGAL'), stderr: expect.any(String) };
  expect(await ironfleet('check-trace', program, ...service.traceFiles)).toEqual(legal);
  expect(await ironfleet('data', 'verify', program, ...[1, 2, 3].map(data))).toMatchObject({
    code: 0,
  });
});
