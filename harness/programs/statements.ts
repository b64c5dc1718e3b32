/** # Extracts statements, with their lock waits and results, from the steps of database servers */
import type { RecordedResult } from '../record/record.ts';
import type { ProgramStep, StepOutput } from './worldMessages.ts';

export interface TrafficConnection {
  readonly server: string;
  readonly peer: string;
  readonly number: number;
}

/** Steps and connections are referred to by index. */
export interface TrafficStatement {
  readonly connection: number;
  readonly text: string;
  readonly parameters: readonly string[];
  readonly step: number;
  readonly waits: { readonly step: number; readonly holders: readonly number[] }[];
  result?: RecordedResult;
}

export interface DatabaseTraffic {
  readonly connections: readonly TrafficConnection[];
  readonly statements: readonly TrafficStatement[];
  /** The index of the connection that each step concerns. */
  readonly connectionAt: readonly (number | undefined)[];
}

/** The numbers of the packets that a step has read. */
export const packetsReadBy = ({ received, joined = [] }: ProgramStep): readonly number[] =>
  received === undefined ? [] : [received, ...joined];

export function trafficOf(steps: readonly ProgramStep[]): DatabaseTraffic {
  const connections: TrafficConnection[] = [];
  const indexes = new Map<string, number>();
  const connectionAt = steps.map(({ program: server, connection }) => {
    if (connection === undefined) return undefined;
    const key = `${server} ${connection.number}`;
    if (!indexes.has(key)) indexes.set(key, connections.push({ server, ...connection }) - 1);
    return indexes.get(key);
  });
  const statements: TrafficStatement[] = [];
  const unanswered = connections.map((): TrafficStatement[] => []);
  const addOutput = (output: StepOutput, step: number, connection: number): void => {
    const pending = unanswered[connection] ?? [];
    if (output.type === 'lockWait') {
      const server = connections[connection]?.server;
      const holders = output.holders.flatMap((number) => indexes.get(`${server} ${number}`) ?? []);
      pending[0]?.waits.push({ step, holders });
    }
    if (output.type !== 'wire') return;
    const { event } = output;
    if (event.type === 'statement') {
      const { text, parameters } = event;
      const statement = { connection, text, parameters, step, waits: [] };
      for (const list of [statements, pending]) list.push(statement);
    }
    const oldest = event.type === 'result' ? pending.shift() : undefined;
    if (oldest && event.type === 'result')
      oldest.result = { step, text: event.text, outcome: event.outcome };
  };
  for (const [step, connection] of connectionAt.entries()) {
    if (connection === undefined) continue;
    for (const output of steps[step]?.output ?? []) addOutput(output, step, connection);
  }
  return { connections, statements, connectionAt };
}
