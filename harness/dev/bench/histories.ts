/** # The time of `check-history`, in each format that it reads */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { showCount } from '../../../impl/support/counts.ts';
import { encodeReply, encodeRequest } from '../../../spec/apps/keyValueMessages.ts';
import { toHex } from '../../../spec/framework/bytes.ts';
import { HISTORY_FORMAT, HISTORY_VERSION } from '../../histories/format.ts';
import { Random } from '../../simulator/random.ts';
import { CLI } from '../testing/serverProcess.ts';
import { type Benchmark, type Row, ratio } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { exitedChildrenCpuSeconds } from './processTree.ts';
import { alternate } from './stats.ts';

const CLIENTS = 10;

const WORKLOADS = [
  { calls: 200_000, keys: 100, values: 1e9, unanswered: 0 },
  { calls: 20_000, keys: 20, values: 5, unanswered: 0.01 },
];

/** An event of a call. The `value` of a read is null until it has taken effect, and if the key has none. */
interface Operation {
  readonly type: 'invoke' | 'ok' | 'info';
  readonly process: number;
  readonly f: 'read' | 'write';
  readonly key: string;
  readonly value: number | null;
  readonly invoked: number;
}

/** Generates a linearizable history. A call takes three turns of its client: invocation, effect and reply. */
function generate({ calls, keys, values, unanswered }: (typeof WORKLOADS)[number]): Operation[] {
  const random = new Random(1);
  const store = new Map<string, number | null>();
  const processes = Array.from({ length: CLIENTS }, (_, client) => client);
  const pending = new Map<number, Operation>();
  const operations: Operation[] = [];
  for (let started = 0; started < calls || pending.size > 0;) {
    const client = random.below(CLIENTS);
    const process = processes[client] as number;
    const call = pending.get(client);
    if (call?.type === 'invoke') {
      if (call.f === 'write') store.set(call.key, call.value);
      pending.set(client, { ...call, type: 'ok', value: store.get(call.key) ?? null });
    } else if (call !== undefined) {
      const isLost = random.happens(unanswered);
      operations.push(isLost ? { ...call, type: 'info' } : call);
      if (isLost) processes[client] = process + CLIENTS;
      pending.delete(client);
    } else if (started < calls) {
      const f = random.happens(0.5) ? 'read' : 'write';
      const key = `k${random.below(keys)}`;
      const value = f === 'read' ? null : started % values;
      const invocation = {
        type: 'invoke',
        process,
        f,
        key,
        value,
        invoked: operations.length,
      } as const;
      operations.push(invocation);
      pending.set(client, invocation);
      started++;
    }
  }
  return operations;
}

const jsonLine = ({ type, process, f, key, value }: Operation): string =>
  JSON.stringify({ type, process, f, value: [key, value] });

const ednLine = ({ type, process, f, key, value }: Operation, index: number): string =>
  `{:type :${type}, :f :${f}, :value ["${key}" ${value ?? 'nil'}], :time ${1_000 * index}, :process ${process}, :index ${index}}`;

function ownLine({ type, process, f, key, value, invoked }: Operation, index: number): string[] {
  if (type === 'invoke') return [];
  const isWrite = f === 'write';
  const found = { type: value === null ? 'getUnfound' : 'getFound', value: `${value}` } as const;
  const request = toHex(encodeRequest({ type: isWrite ? 'set' : 'get', key, value: `${value}` }));
  const reply = toHex(encodeReply(isWrite ? { type: 'setSuccess' } : found));
  const answer = type === 'ok' && { completed: index, reply };
  return [JSON.stringify({ client: `${process}`, invoked, request, ...answer })];
}

function ownLines(operations: readonly Operation[]): readonly string[] {
  const header = { format: HISTORY_FORMAT, version: HISTORY_VERSION, service: 'kv' };
  const calls = operations.flatMap(ownLine);
  return [JSON.stringify(header), ...calls, JSON.stringify({ end: true, calls: calls.length })];
}

/** Throws unless Node exits with 0, which for a check means that the history is linearizable. */
function secondsOf(...args: readonly string[]): number {
  const before = exitedChildrenCpuSeconds();
  execFileSync(process.execPath, args, { stdio: 'pipe' });
  return exitedChildrenCpuSeconds() - before;
}

const PARSE_LINES = `for (const line of fs.readFileSync(process.argv[1], 'utf8').split('\\n')) JSON.parse(line)`;

export const HISTORIES: Benchmark = {
  name: 'histories',
  title: 'Checking histories',
  method: `
    \`ironfleet check-history\` checks the reads and writes of ${CLIENTS} clients. The long history has 100 keys and distinct values.
    The short one has 20 keys and five values, and 1% of its calls are unanswered. A bare Node only parses the lines of
    the JSON file.`,
  async measure({ quick, runs }) {
    const folder = newFolder();
    const write = (name: string, lines: readonly string[]): string => {
      writeFileSync(join(folder, name), lines.join('\n'));
      return join(folder, name);
    };
    const rows: Row[] = [];
    for (const workload of WORKLOADS) {
      const calls = quick ? workload.calls / 100 : workload.calls;
      const operations = generate({ ...workload, calls });
      const ownFile = write('calls.history', ownLines(operations));
      const ednFile = write('calls.edn', operations.map(ednLine));
      const jsonFile = write('calls.json', operations.map(jsonLine));
      const { own, edn, json, bare } = await alternate(
        {
          own: () => secondsOf(CLI, 'check-history', ownFile),
          edn: () => secondsOf(CLI, 'check-history', ednFile),
          json: () => secondsOf(CLI, 'check-history', jsonFile),
          bare: () => secondsOf('-e', PARSE_LINES, jsonFile),
        },
        runs,
      );
      rows.push([showCount(calls), own, edn, json, bare, ratio(json, bare)]);
    }
    const columns = ['calls', 'own format', 'EDN', 'JSON', 'bare Node', 'ratio'];
    return [{ caption: 'Processor seconds of the whole command', columns, rows }];
  },
};
