// @module-tag deep
/** Prometheus scrapes real servers, and evaluates the queries of the dashboard and of the manual. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WRITTEN_PAGES } from '../../harness/dev/testing/pages.ts';
import { freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { startDaemon } from '../../harness/dev/testing/servers/daemon.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { isOnPath } from '../../harness/programs/databases/preparation/installation.ts';
import { ShtClient } from '../sht/client/client.ts';
import { StoreClient } from '../store/client/storeClient.ts';

const folder = testFolder();

const PATIENT = { timeout: 60_000, interval: 500 };
const RATE_INTERVAL = '10s';

const DASHBOARD = JSON.parse(
  readFileSync(new URL('grafana-dashboard.json', import.meta.url), 'utf8'),
);
const queriesOf = ({ targets }) => targets.map(({ expr }) => expr);
const panel = (title) => queriesOf(DASHBOARD.panels.find((each) => each.title === title))[0];
/** All other panels show something in a healthy cluster under light load. */
const FAULT_PANELS = /changes|dropped|Waiting|rejected|stalled|Diverged/;

const MANUAL_QUERIES = [...WRITTEN_PAGES.values()].flatMap(
  (page) => page.match(/(?<=`)(?:(?:\w+\()*ironfleet_|up [=<>])[^`]*(?=`)/g) ?? [],
);
const COMPARISON = / (==|[<>]) /;
const ALERTS = MANUAL_QUERIES.filter((query) => COMPARISON.test(query));
const alert = (metric) => ALERTS.find((query) => query.includes(metric));

/** `jobs` has the HTTP ports of each job. Returns a function that evaluates a query, as Grafana would send it. */
async function startPrometheus(jobs) {
  const [port] = await freePorts(1);
  const config = {
    global: { scrape_interval: '1s' },
    scrape_configs: Object.entries(jobs).map(([job_name, ports]) => ({
      job_name,
      static_configs: [{ targets: ports.map((each) => `127.0.0.1:${each}`) }],
    })),
  };
  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config));
  const prometheus = startDaemon(
    'prometheus',
    [
      '--config.file=prometheus.yml',
      '--storage.tsdb.path=tsdb',
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    folder,
  );
  onTestFinished(prometheus.kill);
  const get = async (path, parameters) => {
    const url = `http://127.0.0.1:${port}/api/v1/${path}?${new URLSearchParams(parameters)}`;
    const { data, error } = await (await fetch(url)).json();
    expect(error, url).toBeUndefined();
    return data;
  };
  const variable = DASHBOARD.templating.list.find(({ name }) => name === 'job');
  const [, series, label] = /^label_values\((.*), (\w+)\)$/.exec(variable.query.query);
  const allJobs = () => get(`label/${label}/values`, { 'match[]': series });
  await prometheus.waitUntil(allJobs);
  await expect.poll(allJobs, PATIENT).toEqual(Object.keys(jobs));
  return async (template) => {
    const query = template
      .replaceAll('$job', Object.keys(jobs).join('|'))
      .replaceAll('$__rate_interval', RATE_INTERVAL);
    const { result } = await get('query', { query });
    return result.map(({ value: [, value] }) => Number(value)).filter(Number.isFinite);
  };
}

test.skipIf(!isOnPath('prometheus'))('the queries show a full store and a failover', async () => {
  const store = await TestService.create('IronRSLStore', join(folder, 'store'));
  const table = await TestService.create('IronSHT', join(folder, 'table'));
  const ports = { store: await freePorts(store.count), table: await freePorts(table.count) };
  const servers = await store.startAll((number) => [
    `http=${ports.store[number - 1]}`,
    `data=${join(folder, `${number}.data`)}`,
    'storebytes=100000',
  ]);
  await table.startAll((number) => [`http=${ports.table[number - 1]}`]);
  const valuesOf = await startPrometheus(ports);
  const client = await StoreClient.connect(store.serviceFile, { timeout: PATIENT.timeout });
  const tableClient = await ShtClient.connect(table.serviceFile);
  onTestFinished(() => [client, tableClient].forEach((each) => void each.close()));

  const filter = async (queries, predicate) => {
    const values = await Promise.all(queries.map(valuesOf));
    return queries.filter((query, index) => predicate(query, values[index]));
  };
  const showsEvent = (query, values) => values.some((value) => value > 0 || COMPARISON.test(query));
  /** Checks that the queries show nothing, causes the event, and waits until each has shown it. */
  const expectToShow = async (queries, cause) => {
    const showing = () => filter(queries, showsEvent);
    await expect.poll(showing, PATIENT).toEqual([]);
    await cause();
    const shown = new Set();
    const allShown = async () => {
      for (const query of await showing()) shown.add(query);
      return shown;
    };
    await expect.poll(allShown, PATIENT).toEqual(new Set(queries));
  };

  // With `bool`, a comparison returns a series even while it is false.
  const all = [...DASHBOARD.panels.flatMap(queriesOf), ...MANUAL_QUERIES].map((query) =>
    query.replace(COMPARISON, ' $1 bool '),
  );
  const underLoad = (queries, predicate) => async () => {
    await client.set('key', 'value');
    await tableClient.set(1, Uint8Array.of(1));
    return filter(queries, predicate);
  };
  const withoutSeries = underLoad(all, (_, values) => values.length === 0);
  await expect.poll(withoutSeries, PATIENT).toEqual([]);
  const busy = DASHBOARD.panels.filter(({ title }) => !FAULT_PANELS.test(title)).flatMap(queriesOf);
  const atZero = underLoad(busy, (query, values) => !showsEvent(query, values));
  await expect.poll(atZero, PATIENT).toEqual([]);

  await expectToShow([panel('Writes rejected by a full store'), alert('budget')], async () => {
    for (let key = 0; key < 120; key++)
      await client.set(`${key}`, new Uint8Array(1_000)).catch(() => {});
  });

  const killLeader = async () => {
    const leads = async (port) =>
      (await (await fetch(`http://127.0.0.1:${port}/status`)).json()).leads;
    const leader = await vi.waitFor(async () => {
      const flags = await Promise.all(ports.store.map((port) => leads(port).catch(() => 0)));
      expect(flags).toContain(1);
      return flags.indexOf(1);
    }, PATIENT);
    await servers[leader].stop('SIGKILL');
  };
  const failover = [
    panel('Leader changes'),
    panel('Messages dropped'),
    alert('reached'),
    alert('up '),
  ];
  await expectToShow(failover, killLeader);
  await expectToShow([alert('since_progress')], killLeader);
});
