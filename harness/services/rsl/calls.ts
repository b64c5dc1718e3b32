/**
 * # The history of a replicated service
 *
 * Records calls from packets (B7): each request that is sent to some replica, from when it is first
 * sent, and its reply, from when some replica first sends it. Replies that are lost count as well,
 * for the replica has executed the request. A call without a reply may have taken effect once, at any
 * time after it was made.
 *
 * A read may be answered several times, each time from a state since it was sent; so each different answer is that of
 * a call of its own.
 *
 * Strangers call as clients do. If a client uses a number for two different requests, only one of
 * them is executed: either may have been, and the replies do not tell which.
 */
import type { CallModel, History } from '../../../refinement/framework/linearizability.ts';
import { HistoryViolation } from '../../../refinement/framework/violation.ts';
import { counterCalls } from '../../../refinement/rsl/histories/counter.ts';
import { KeyValueCalls } from '../../../refinement/rsl/histories/keyValue.ts';
import { StoreCalls } from '../../../refinement/rsl/histories/store.ts';
import { type Wire, wireOf } from '../../../refinement/rsl/wire.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { HistoryRecorder } from '../../simulation/historyRecorder.ts';
import type { ReportedCalls } from '../../simulation/reportedCalls.ts';
import { type ApplicationName, ASKED } from './requests.ts';

interface Call {
  readonly client: EndPoint;
  readonly invoked: number;
  readonly request: Bytes;
  /** Other requests under the same number. */
  readonly others: Bytes[];
  /** Whether one of them was sent as a read. */
  isRead: boolean;
  readonly answers: { readonly completed: number; readonly reply: Bytes }[];
}

/** What calls of each application mean. */
export const CALL_MODELS: Readonly<Record<ApplicationName, () => CallModel>> = {
  counter: () => counterCalls,
  kv: () => new KeyValueCalls(),
  store: () => new StoreCalls(),
};

/** The last byte of a message's case number: 0 in requests, 16 in reads, 6 in replies. */
const CASE = 7;
const [REQUEST, READ, REPLY] = [0, 16, 6];

const UNKNOWN = { completed: undefined, reply: undefined };

export class RslHistoryRecorder extends HistoryRecorder {
  readonly #application: ApplicationName;
  readonly #read: Wire['read'];
  readonly #calls = new Map<EndPoint, Map<number, Call>>();
  /** Clients whose packets tell nothing of the application: programs, and administrators. */
  readonly #ignored: ReadonlySet<EndPoint>;

  constructor(
    application: ApplicationName,
    reported?: ReportedCalls,
    administrators: readonly EndPoint[] = [],
  ) {
    super(reported);
    this.#application = application;
    this.#ignored = new Set([...this.reported.programs, ...administrators]);
    this.#read = wireOf(ASKED[application].application, false).read;
  }

  asked({ src, msg: bytes }: Packet<Uint8Array>): void {
    if ((bytes[CASE] !== REQUEST && bytes[CASE] !== READ) || this.#ignored.has(src)) return;
    const msg = this.#read(bytes);
    if (msg.type !== 'request') return;
    let calls = this.#calls.get(src);
    if (calls === undefined) {
      calls = new Map();
      this.#calls.set(src, calls);
    }
    const { seqno, request, isRead = false } = msg;
    const call = calls.get(seqno);
    if (call !== undefined) {
      call.isRead ||= isRead;
      if (call.request !== request && !call.others.includes(request)) call.others.push(request);
      return;
    }
    const invoked = this.reported.moment();
    calls.set(seqno, { client: src, invoked, request, others: [], isRead, answers: [] });
  }

  answered({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (bytes[CASE] !== REPLY || this.#ignored.has(dst)) return;
    const msg = this.#read(bytes);
    if (msg.type !== 'reply') return;
    const { seqno, reply } = msg;
    if (typeof reply === 'number') return; // Only the reply's length, which is no answer.
    const call = this.#calls.get(dst)?.get(seqno);
    const place = { host: src, step: this.reported.now, action: `answers ${dst}#${seqno}` };
    if (call === undefined) {
      throw new HistoryViolation(place, { failed: 'every reply answers a request' }, []);
    }
    if (call.answers.some((answer) => answer.reply === reply)) return;
    if (call.answers.length > 0 && !call.isRead) {
      throw new HistoryViolation(place, { failed: 'a request has one answer' }, []);
    }
    call.answers.push({ completed: this.reported.moment(), reply });
  }

  protected createModel(): CallModel {
    // Here clients make the ticks, so time passes as they say.
    return this.#application === 'store' ? new StoreCalls(0) : CALL_MODELS[this.#application]();
  }

  protected addTo(history: History): void {
    for (const calls of this.#calls.values()) {
      for (const { client, invoked, request, others, answers } of calls.values()) {
        const known = others.length === 0 && answers.length > 0 ? answers : [UNKNOWN];
        for (const { completed, reply } of known) {
          for (const each of [request, ...others]) {
            history.add({ client, invoked, request: each, completed, reply });
          }
        }
      }
    }
  }
}
