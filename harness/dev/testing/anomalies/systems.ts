/**
 * # Four transaction anomalies of an Express API on PostgreSQL
 *
 * Each is checked with `requests` and with `clients`, in a broken and a repaired version.
 */
import { fileURLToPath } from 'node:url';
import { definePrograms, postgres } from 'ironfleet/harness';

interface Anomaly<State> {
  readonly concurrent: readonly string[];
  readonly after?: readonly string[];
  /** The specification for `clients`. A reply is the status of a POST, or the body of a GET. */
  readonly initial: State;
  handle(state: State, request: string): { readonly state: State; readonly reply: number };
}

/** Resolves a path in the source tree, because the compiler copies neither the API nor its schema to `dist`. */
const sourcePath = (name: string): string =>
  fileURLToPath(new URL(name, import.meta.url.replace(/\/dist(?=\/harness\/dev\/testing\/)/, '')));

async function call(request: string): Promise<unknown> {
  const [method = '', path] = request.split(' ');
  const response = await fetch(`http://api${path}`, { method });
  const text = await response.text();
  if (text.includes('deadlock')) return text;
  // All other errors are caused by injected faults.
  if (response.status === 500) throw new Error(text);
  return method === 'GET' ? Number(text) : response.status;
}

function defineAnomaly<State>(anomaly: string, parts: Anomaly<State>) {
  const { concurrent, after = [], initial, handle } = parts;
  const checks = {
    requests: { requests: { to: 'http://api', concurrent, after } },
    clients: {
      clients: {
        after: 'api',
        request: ({ choose }: { choose(options: readonly string[]): string }) =>
          choose([...concurrent, ...after]),
        call,
        machine: { initial, handle },
      },
    },
  };
  return Object.entries(checks).map(([by, check]) => {
    const systemWith = (REPAIRED: string) =>
      definePrograms<undefined, string, State>({
        name: `${anomaly} by ${by}${REPAIRED && ', repaired'}`,
        programs: {
          db: postgres({ prepare: sourcePath('schema.sql') }),
          api: { run: sourcePath('api.js'), env: { REPAIRED } },
        },
        ...check,
      });
    return { anomaly, by, broken: systemWith(''), repaired: systemWith('1') };
  });
}

export const ANOMALIES = [
  ...defineAnomaly('lost update', {
    concurrent: ['POST /deposit'],
    after: ['GET /balance'],
    initial: 100,
    handle: (state, request) =>
      request === 'GET /balance' ? { state, reply: state } : { state: state + 1, reply: 200 },
  }),
  ...defineAnomaly('write skew', {
    concurrent: ['POST /leave/ann', 'POST /leave/bob'],
    initial: ['ann', 'bob'],
    handle(state, request) {
      const others = state.filter((name) => !request.endsWith(name));
      return others.length > 0 ? { state: others, reply: 200 } : { state, reply: 409 };
    },
  }),
  ...defineAnomaly('deadlock', {
    concurrent: ['POST /transfer/1/2', 'POST /transfer/2/1'],
    initial: 0,
    handle: (state) => ({ state, reply: 200 }),
  }),
  ...defineAnomaly<readonly string[]>('check, then insert', {
    concurrent: ['POST /signup/ann', 'POST /signup/bob'],
    initial: [],
    handle: (state, request) =>
      state.includes(request) ? { state, reply: 409 } : { state: [...state, request], reply: 201 },
  }),
];
