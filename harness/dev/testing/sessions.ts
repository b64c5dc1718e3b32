/** # Hand-built behaviours with SQL statements, for testing the views that display them */
import { SystemViolation } from '../../../refinement/framework/violation.ts';
import type { ProgramChecker } from '../../programs/programChecker.ts';
import { recordOf } from '../../programs/record.ts';
import type { ProgramStep, StepOutput, WorldConfig } from '../../programs/worldMessages.ts';
import type { BehaviourRecord, RecordedResult } from '../../record/record.ts';

/** The program `api` sends statements to the server `db`, on numbered connections. */
export class SqlSessions {
  readonly steps: ProgramStep[] = [];
  #packets = 0;

  #add(program: string, step: Partial<ProgramStep>): this {
    const defaults = { action: 'receive', cause: undefined, sent: [], output: [] };
    this.steps.push({ program, time: this.steps.length, ...defaults, ...step });
    this.#packets += step.sent?.length ?? 0;
    return this;
  }

  /** Adds a statement on connection `number`. `result` is its result, or the connections whose locks it waits for. */
  run(number: number, text: string, result: string | number[], parameters: string[] = []): this {
    this.#add('api', { action: 'timer', sent: [{ to: 'db', text: '50 bytes', hash: 1 }] });
    const output: StepOutput[] = [{ type: 'wire', event: { type: 'statement', text, parameters } }];
    const step = { received: this.#packets - 1, cause: this.steps.length - 1, output };
    if (typeof result === 'string') return this.reply(number, result, step);
    output.push({ type: 'lockWait', holders: result });
    return this.#add('db', { ...step, connection: { number, peer: 'api' } });
  }

  reply(number: number, text: string, step: Partial<ProgramStep> = { action: 'reply' }): this {
    const outcome: RecordedResult['outcome'] = text.startsWith('ERROR') ? 'error' : 'ok';
    this.#add('db', {
      ...step,
      connection: { number, peer: 'api' },
      output: [...(step.output ?? []), { type: 'wire', event: { type: 'result', text, outcome } }],
      sent: [{ to: 'api', text: '20 bytes', hash: 2 }],
    });
    return this.#add('api', { received: this.#packets - 1, cause: this.steps.length - 1 });
  }

  /** Returns a behaviour record in which the server's last step violates the clause `sentence`. */
  violating(sentence: string): BehaviourRecord {
    const step = this.steps.findLastIndex(({ program }) => program === 'db');
    const violation = new SystemViolation(
      { host: 'db', step, action: 'receive' },
      { failed: sentence },
    );
    const machines = [
      { name: 'db', group: 'db', database: { kind: 'postgres' } },
      { name: 'api', group: 'api' },
    ];
    const steps = this.steps.slice(0, step + 1);
    const judge = { steps, observations: [], states: [], causes: [], formatState: () => '' };
    // The casts are safe because building a record reads no other fields.
    const setup = { machines } as unknown as WorldConfig;
    const checker = judge as unknown as ProgramChecker;
    return recordOf('bank', setup, checker, violation);
  }
}

/** Two sessions read a balance, and each writes what it has computed from that. */
export const lostUpdate = (sessions = new SqlSessions(), owner = "'ann'"): SqlSessions =>
  sessions
    .run(1, 'BEGIN', 'BEGIN')
    .run(2, 'BEGIN', 'BEGIN')
    .run(1, 'SELECT balance FROM accounts WHERE owner = $1', '{balance: 100}', [owner])
    .run(2, 'SELECT balance FROM accounts WHERE owner = $1', '{balance: 100}', [owner])
    .run(1, 'UPDATE accounts SET balance = $1', 'UPDATE 1', ['90'])
    .run(2, 'UPDATE accounts SET balance = $1', [1], ['80'])
    .run(1, 'COMMIT', 'COMMIT')
    .reply(2, 'UPDATE 1')
    .run(2, 'COMMIT', 'COMMIT');
