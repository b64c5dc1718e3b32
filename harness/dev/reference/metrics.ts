/** # The reference of metrics, from a scrape of a registry that has them all */
import { newCounters } from '../../../impl/network/transportLimits.ts';
import { GAUGE_HELP, Metrics, snakeCase } from '../../../impl/server/metrics.ts';
import { blocks, code, escapeText, section, table } from './markdown.ts';
import { childOf, descendants, loadModule } from './source/modules.ts';

const HOSTS = { RSL: 'impl/rsl/status.ts', SHT: 'impl/sht/host.ts' };
const TRANSPORT = 'impl/network/transportLimits.ts';

/**
 * Patterns of metrics that only some servers have, with the text of the column "Servers". Omits the gauges of hosts.
 */
const CONDITIONS = [
  [/_redis_/, 'with `resp=`'],
  [/_disk_|_flush_/, 'with a data folder'],
  [/_request_duration_|_relayed_/, 'RSL'],
  [/_budget_/, 'RSL, SHT'],
  [/_events_/, 'RSL, SHT, lock'],
] as const;

const INTRODUCTION = `A server that is started with \`http=PORT\` serves these metrics at \`/metrics\`, in the Prometheus text format.
[Monitoring](../operate/monitor.md) explains how to use them. RSL (the replicated state machine library) stands for the
servers of a store, a counter or a replicated service of your own, and SHT for those of a sharded hash table.

Counters start at 0 with each process. The gauges of a host appear once it serves, and those of a store only if it
reports a size and has a budget. Servers also export the default metrics of \`@prometheus-io/client\`, whose names begin with \`process_\` and \`nodejs_\`.`;

function scrape(): Promise<string> {
  const servers = { reached: new Set<string>() };
  const transport = { counters: newCounters(), waiting: 0, servers };
  const metrics = new Metrics(transport, { service: '', type: '', server: '' });
  const health = Object.fromEntries(Object.keys(GAUGE_HELP).map((name) => [name, 0]));
  metrics.addHost({ counters: { any: 0 } }, () => health);
  metrics.addRedisClients({ connected: 0, counters: { commands: 0 } });
  metrics.begins(() => ({ actions: new Map([['any', 0]]) }));
  return metrics.text();
}

/** The names of the gauges that a host reports. */
function gaugesOf(path: string): readonly string[] {
  const file = loadModule(path);
  return descendants(file.definition('gaugesOf').node)
    .filter(({ type }) => type === 'ReturnStatement')
    .flatMap((node) => descendants(node).filter(({ type }) => type === 'Property'))
    .map((node) => {
      const name = file.textOf(childOf(node, 'key'));
      if (!(name in GAUGE_HELP)) throw new Error(`${path}: ${name} is missing from GAUGE_HELP`);
      return `ironfleet_${snakeCase(name)}`;
    });
}

function metricTable(text: string, type: string): string {
  const hosts = Object.entries(HOSTS).map(([service, path]) => ({
    service,
    gauges: gaugesOf(path),
  }));
  const metric = new RegExp(`^# HELP (ironfleet_\\w+) (.*)\n# TYPE \\w+ ${type}\n(.*)`, 'gm');
  const rows = [...text.matchAll(metric)].map(([, name = '', help = '', sample = '']) => {
    const labels = (sample.match(/\w+(?==")/g) ?? []).filter((label) => label !== 'le');
    const services = hosts.flatMap(({ service, gauges }) =>
      gauges.includes(name) ? [service] : [],
    );
    const [, condition = 'all'] = CONDITIONS.find(([pattern]) => pattern.test(name)) ?? [];
    return [
      code(name),
      escapeText(help),
      labels.map(code).join(', '),
      services.join(', ') || condition,
    ];
  });
  return table(['Metric', 'Meaning', 'Labels', 'Servers'], rows);
}

/** The values of a label, from the fields of a declaration. `labelOf` returns '' for a field that is not one. */
function labelTable(path: string, name: string, labelOf = (field: string) => field): string {
  const file = loadModule(path);
  const fields = file.fieldsOf(file.definition(name)).filter((field) => labelOf(field.name) !== '');
  return table(
    ['Value', 'Meaning'],
    fields.map((field) => [code(labelOf(field.name)), file.describe(field)]),
  );
}

export async function metricPages(): Promise<ReadonlyMap<string, string>> {
  const text = await scrape();
  const buckets = text.match(/(?<=^ironfleet_batch_\w+\{le=")[\d.]+/gm) ?? [];
  const page = blocks(
    '# Metrics',
    INTRODUCTION,
    section('## Gauges', metricTable(text, 'gauge')),
    section('## Counters', metricTable(text, 'counter')),
    section('## Histograms', metricTable(text, 'histogram')),
    `The upper bounds of the buckets are ${buckets.join(', ')} seconds.`,
    '## Reasons for dropped messages',
    'The label `reason` of `ironfleet_messages_dropped_total` has these values.',
    labelTable(TRANSPORT, 'TransportCounters', (field) =>
      snakeCase(/^dropped(.*)/.exec(field)?.[1] ?? ''),
    ),
    '## Reasons for rejected peers',
    'The label `reason` of `ironfleet_peers_refused_total` has these values.',
    labelTable(TRANSPORT, 'PeerRejections', snakeCase),
    '## Events',
    'The values of the label `event` of `ironfleet_events_total` depend on the service.',
    ...Object.entries(HOSTS).map(([service, path]) =>
      section(`### ${service}`, labelTable(path, 'Counters')),
    ),
    section('### Lock', labelTable('impl/lock/host.ts', 'counters')),
  );
  return new Map([['harness/docs/reference/metrics.md', page]]);
}
