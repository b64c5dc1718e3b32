/**
 * # The history of a replicated service
 *
 * Records calls from packets (B7). A call is invoked when its request is first sent to a replica, and completes when a
 * replica first sends its reply. Lost replies count too, because the replica has executed the request. A call without a
 * reply may have taken effect once, at any time after its invocation.
 *
 * A read may be answered several times, each time from some state after its invocation. So each distinct reply counts
 * as a separate call.
 *
 * Strangers' requests count like those of clients. If a client uses one sequence number for two different requests,
 * only one is executed, and the replies do not show which.
 */
import {
  type CallHistory,
  type CallModel,
  HistoryViolation,
} from '../../../refinement/framework/linearizability.ts';
import { counterCalls } from '../../../refinement/rsl/histories/counter.ts';
import { KeyValueCalls } from '../../../refinement/rsl/histories/keyValue.ts';
import { StoreCalls } from '../../../refinement/rsl/histories/store.ts';
import { type RslWireFormat, wireOf } from '../../../refinement/rsl/wire.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { HistoryRecorder } from '../../simulator/clients/historyRecorder.ts';
import type { ReportedCalls } from '../../simulator/clients/reportedCalls.ts';
import type { ApplicationName } from './configuration.ts';
import { WORKLOADS } from './requests.ts';

interface RecordedCall {
  readonly client: EndPoint;
  readonly invoked: number;
  readonly request: Bytes;
  /** Different requests with the same sequence number. */
  readonly conflicting: Bytes[];
  /** Whether one of them was sent as a read. */
  isRead: boolean;
  readonly answers: { readonly completed: number; readonly reply: Bytes }[];
}

/** The sequential model of each application. */
const CALL_MODELS: Readonly<Record<ApplicationName, () => CallModel>> = {
  counter: () => counterCalls,
  kv: () => new KeyValueCalls(),
  store: () => new StoreCalls(),
};

/** The last byte of a message's case number: 0 in requests, 16 in reads, 6 in replies. */
const CASE = 7;
const REQUEST = 0;
const READ = 16;
const REPLY = 6;

const UNKNOWN = { completed: undefined, reply: undefined };

export class RslHistoryRecorder extends HistoryRecorder {
  readonly #application: ApplicationName;
  readonly #read: RslWireFormat['read'];
  readonly #calls = new Map<EndPoint, Map<number, RecordedCall>>();
  /** Clients whose packets are not recorded: programs, which report their own calls, and administrators. */
  readonly #ignored: ReadonlySet<EndPoint>;

  constructor(
    application: ApplicationName,
    reported?: ReportedCalls,
    administrators: readonly EndPoint[] = [],
  ) {
    super(reported);
    this.#application = application;
    this.#ignored = new Set([...this.reported.programs, ...administrators]);
    this.#read = wireOf(WORKLOADS[application].application, false).read;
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
      if (call.request !== request && !call.conflicting.includes(request))
        call.conflicting.push(request);
      return;
    }
    const invoked = this.reported.tick();
    calls.set(seqno, { client: src, invoked, request, conflicting: [], isRead, answers: [] });
  }

  answered({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (bytes[CASE] !== REPLY || this.#ignored.has(dst)) return;
    const msg = this.#read(bytes);
    if (msg.type !== 'reply') return;
    const { seqno, reply } = msg;
    if (typeof reply === 'number') return; // Only the reply's length, without its content.
    const call = this.#calls.get(dst)?.get(seqno);
    const location = { host: src, step: this.reported.now, action: `answers ${dst}#${seqno}` };
    if (call === undefined) {
      throw new HistoryViolation(location, { failed: 'every reply answers a request' }, []);
    }
    if (call.answers.some((answer) => answer.reply === reply)) return;
    if (call.answers.length > 0 && !call.isRead) {
      throw new HistoryViolation(location, { failed: 'a request has one answer' }, []);
    }
    call.answers.push({ completed: this.reported.tick(), reply });
  }

  protected createModel(): CallModel {
    // Clients send the ticks here, so they control the store's time.
    return this.#application === 'store' ? new StoreCalls(0) : CALL_MODELS[this.#application]();
  }

  protected addTo(history: CallHistory): void {
    for (const calls of this.#calls.values()) {
      for (const { client, invoked, request, conflicting, answers } of calls.values()) {
        const outcomes = conflicting.length === 0 && answers.length > 0 ? answers : [UNKNOWN];
        for (const { completed, reply } of outcomes) {
          for (const each of [request, ...conflicting]) {
            history.add({ client, invoked, request: each, completed, reply });
          }
        }
      }
    }
  }
}
