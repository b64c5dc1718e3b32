/**
 * # A conversation with one host
 *
 * The client's side of single delivery. Questions are numbered from 1; the host accepts the next
 * number only, says so, and answers in the same order, with numbers of its own, of which the client
 * accepts the next only, and acknowledges them now and then, all up to one at a time.
 *
 * **Why a question takes effect once.** It keeps its number for as long as it is sent again, and the
 * host never accepts a number twice. No number is left out, so none after it waits for ever: also a
 * question whose caller has given up is sent until it is accepted. What is answered with a redirect
 * or a refusal has done nothing at that host; it may be asked elsewhere, under a number there.
 *
 * **What is lost is sent again.** Over one connection nothing is lost and all is in order. After a
 * new one was opened, all that is unanswered is sent anew, in order. A host that is asked once more
 * what it has accepted last sends its answers anew. It leaves a question alone while too much of
 * what it has answered is not acknowledged; so without any progress for a while, the same is done.
 *
 * **What is forgotten begins anew.** A host forgets its clients when there are too many. It then tells
 * with which number to begin, and whatever it has not accepted is sent again under new numbers.
 *
 * This holds for every host. What differs from one kind of host to another is in `hostKinds.ts`.
 */
import type { ClientNetwork } from '../../client/network.ts';
import { Alarm, Backoff, silentUntil } from '../../client/retry.ts';
import { atEndOfTurn, type Timers } from '../../framework/timers.ts';
import type { Hello } from '../../network/hello.ts';
import { type Message, marshal } from '../messages.ts';
import { Acknowledgements } from './acknowledgements.ts';
import { noCounts } from './counters.ts';
import { type Channel, type HostKind, kindFor } from './hostKinds.ts';
import {
  type Answer,
  type Answers,
  getRequest,
  type HostMessage,
  readMessage,
} from './messages.ts';
import {
  type Objection,
  type Outcome,
  objectionTo,
  type Question,
  type QuestionLimits,
  QuestionQueue,
} from './questions.ts';

export interface ConversationSettings extends QuestionLimits {
  /** After how long without progress what is unanswered is sent again, in milliseconds. */
  readonly retry: number;
  /**
   * For a client whose key has been used before: a key of the table that was never asked for. It asks
   * the host for its numbers first, and passes over all answers before the one to this.
   */
  readonly nonce?: bigint | undefined;
}

const NEVER = Number.POSITIVE_INFINITY;

/** Whether the numbers of the host are known, and whether answers to earlier programs are over. */
type Stage = 'numbers' | 'nonce' | 'open';

export class Conversation {
  readonly counters = noCounts();
  readonly #network: ClientNetwork;
  readonly #host: number;
  readonly #settings: ConversationSettings;
  readonly #timers: Timers;
  readonly #questions: QuestionQueue;
  readonly #acks = new Acknowledgements();
  readonly #backoff: Backoff;
  readonly #alarm: Alarm;
  readonly #channel: Channel;
  #kind: HostKind;
  #stage: Stage;
  #connected = false;
  /** Whether the network has no room for more. */
  #isFull = false;
  /** Whether questions are sent at the end of this turn of the event loop. */
  #isPumpSet = false;
  /** Whether the connection is being replaced, which is no fault of the host. */
  #isRenewing = false;
  /** Whether the host ended the last connection because it has no room for the client. */
  #isTurnedAway = false;

  /** `host` is its number in the network, and `dst` its end point. */
  constructor(
    network: ClientNetwork,
    host: number,
    dst: Uint8Array,
    settings: ConversationSettings,
    timers: Timers,
  ) {
    this.#network = network;
    this.#host = host;
    this.#settings = settings;
    this.#timers = timers;
    this.#questions = new QuestionQueue(settings);
    this.#backoff = new Backoff(settings.retry);
    this.#alarm = new Alarm(timers, () => this.#wake());
    this.#channel = {
      dst,
      questions: this.#questions,
      acks: this.#acks,
      acknowledge: () => this.#acknowledge(),
      askForNumbers: () => this.#askForNumbers(),
      retrySoon: () => this.#retrySoon(),
      end: (questions, outcome) => this.#end(questions, outcome),
    };
    this.#kind = new (kindFor({}, false))(this.#channel);
    this.#stage = settings.nonce === undefined ? 'open' : 'numbers';
  }

  /** Whether the host knows only what the original does; not known before it has said anything. */
  get isOriginal(): boolean | undefined {
    return this.#kind.isOriginal;
  }

  get #greeting(): Hello {
    return this.#network.greeting?.(this.#host) ?? {};
  }

  /** Whether the host has shown that it is of this project. That is never forgotten. */
  get #isOwn(): boolean {
    return this.isOriginal === false;
  }

  /** Called whenever the host may have shown its kind. */
  #chooseKind(isOwn = this.#isOwn): void {
    const Kind = kindFor(this.#greeting, isOwn);
    if (this.#kind.constructor !== Kind) this.#kind = new Kind(this.#channel);
  }

  ask(question: Question): void {
    const objection = objectionTo(question.content, this.#greeting);
    if (objection !== undefined && question.refused !== undefined) {
      question.refused(objection);
      return;
    }
    this.#questions.add(question);
    this.#pumpSoon();
  }

  /** A question that is not in flight is not asked any more. */
  withdraw(question: Question): void {
    this.#questions.withdraw(question);
  }

  /** The host has told about itself: some questions need not wait any longer. */
  greeted(): void {
    if (this.#connected) this.#chooseKind(); // The greeting is late.
    const { refusal: reason } = this.#greeting;
    if (reason !== undefined && this.#isTurnedAway) this.#noteRefusal(reason);
    for (const question of this.#questions.takeWaiting()) this.ask(question);
  }

  connected(): void {
    this.#connected = true;
    this.#isRenewing = false;
    this.#isFull = false;
    this.#backoff.heard();
    this.#questions.sendAgainFrom(this.#questions.oldest);
    this.#chooseKind();
    this.#kind.onConnected?.();
    if (this.#stage === 'numbers' || !this.#isOwn) this.#askForNumbers();
    // Acknowledgements may have been lost as well.
    if (this.#acks.accepted > 0) this.#acknowledge();
    this.#noteProgress();
    this.#pump();
  }

  disconnected(): void {
    this.#connected = false;
    this.#isTurnedAway = this.#greeting.refusal !== undefined;
    this.counters.connectionsLost++;
    if (!this.#isRenewing) this.#questions.hangUp()?.ended({ type: 'cutOff' });
  }

  drained(): void {
    this.#isFull = false;
    this.#pump();
  }

  received(bytes: Uint8Array): void {
    this.#backoff.heard();
    const message = readMessage(bytes);
    if (message === undefined) this.counters.malformed++;
    else if (message.type === 'answers') this.#hearAnswers(message, bytes.length);
    else if (message.type === 'ack') this.#hearAck(message.seqno);
    else if (message.type === 'beginAfter') this.#hearBeginning(message);
    else this.#hearNumbers(message);
  }

  /** Acknowledges what is not acknowledged, so that the host need not keep it. */
  close(): void {
    if (this.#acks.isLate) this.#acknowledge();
    this.#connected = false;
    this.#alarm.cancel();
  }

  /**
   * A host that has no room for a client says so when it is asked the first question. A server that
   * has too many connections refuses clients as well, but that says nothing of what a host has
   * accepted over an earlier connection.
   */
  #noteRefusal(reason: string): void {
    const objection: Objection = { why: 'the client is refused', reason };
    for (const question of this.#questions.takeUnaccepted()) {
      if (question.refused) question.refused(objection);
      else question.ended({ type: 'lost' });
    }
  }

  /** Some answers, in a message of so many bytes. */
  #hearAnswers({ seqno, answers }: Answers, bytes: number): void {
    if (this.#stage === 'numbers') return; // They are for an earlier program.
    const now = this.#timers.now();
    const last = seqno + answers.length - 1;
    const next = this.#acks.accepted + 1;
    if (last < next) {
      this.counters.repeatedAnswers += answers.length;
      this.#kind.onRepeatedAnswers?.();
      this.#acks.hasten(now);
      this.#alarm.set(this.#acks.due);
      return;
    }
    if (seqno > next) {
      this.counters.gaps++;
      if (this.#kind.resendsAnswers) {
        this.#acks.noteEarly(last);
        this.#retrySoon();
        return;
      }
    }
    this.#acks.accept(last, bytes, now);
    this.#kind.onAnswers();
    this.#alarm.set(this.#acks.due);
    const { oldest } = this.#questions;
    for (const answer of answers.slice(Math.max(next - seqno, 0))) this.#hearAnswer(answer);
    if (this.#questions.oldest > oldest) this.#goOn();
  }

  /** An answer that cannot be read, of a later release for instance, is as good as lost. */
  #hearAnswer(answer: Answer | undefined): void {
    this.counters.answers++;
    if (answer === undefined) this.counters.malformed++;
    if (answer === undefined && this.#stage !== 'open') return;
    const settled = this.#questions.settle(answer);
    if (settled === undefined) {
      this.counters.strays++;
      return;
    }
    for (const each of settled.unanswered) each.ended({ type: 'unanswered' });
    settled.question.ended(answer ?? { type: 'lost' });
  }

  #hearAck(seqno: number): void {
    if (seqno >= this.#questions.sentBelow) {
      this.counters.malformed++;
      return;
    }
    if (this.#questions.accept(seqno)) this.#noteProgress();
    this.#kind.onAck?.(seqno);
  }

  #hearNumbers({ accepted, acked }: Extract<HostMessage, { type: 'numbers' }>): void {
    this.#chooseKind(true);
    const { nonce } = this.#settings;
    if (this.#stage === 'numbers' && nonce !== undefined) {
      this.#stage = 'nonce';
      this.#beginAfter(accepted, acked);
      const ended = (): void => {
        this.#stage = 'open';
        this.#pump();
      };
      this.#questions.begin({ content: getRequest(nonce), ended });
    }
    this.#kind.onNumbers?.();
    this.#goOn();
  }

  /** The numbers in both directions are others from now on. */
  #beginAfter(accepted: number, acked: number): void {
    this.#questions.renumber(accepted);
    this.#acks.startAfter(acked);
  }

  /**
   * The host has forgotten this client, or has never known it. What it does not accept the first time
   * has no effect, and neither has what comes after that: it gets new numbers. All before that, and what
   * is sent again, may have been accepted; its answers are lost.
   */
  #hearBeginning({ seqno, last }: Extract<HostMessage, { type: 'beginAfter' }>): void {
    this.#chooseKind(true);
    if (this.#stage === 'numbers' || last < this.#questions.next) return;
    const lost = this.#questions.settleBelow(Math.max(seqno, this.#questions.sentAgainBelow));
    this.#beginAfter(last, last);
    this.#end(lost, { type: 'lost' });
  }

  #end(settled: readonly Question[], outcome: Outcome): void {
    this.#goOn();
    for (const question of settled) question.ended(outcome);
  }

  /** Some questions are settled: others may be sent. */
  #goOn(): void {
    this.#noteProgress();
    this.#pumpSoon();
    this.#kind.onProgress?.();
  }

  /** What is asked until the end of this turn of the event loop leaves together. */
  #pumpSoon(): void {
    if (this.#isPumpSet || !this.#connected) return;
    this.#isPumpSet = true;
    atEndOfTurn(this.#timers, () => {
      this.#isPumpSet = false;
      this.#pump();
    });
  }

  /** Sends what has not been sent over this connection, as far as there is room. */
  #pump(): void {
    if (!this.#connected || this.#stage === 'numbers') return;
    const wasIdle = this.#backoff.retryAt === NEVER;
    const questions = this.#questions;
    if (this.#stage === 'open') questions.admit(this.#kind.maxInFlight);
    while (!this.#isFull && questions.cursor < questions.next) {
      const { cursor, sentBelow } = questions;
      const message = this.#kind.takeMessage();
      this.counters.resent += Math.max(Math.min(questions.cursor, sentBelow) - cursor, 0);
      this.#isFull = !this.#network.send(this.#host, message);
    }
    if (wasIdle && questions.inFlight > 0) this.#noteProgress();
  }

  get #isWaiting(): boolean {
    return this.#questions.inFlight > 0 || this.#stage === 'numbers';
  }

  /** The first pause before anything is sent again begins anew. */
  #noteProgress(): void {
    this.#backoff.restart(this.#isWaiting, this.#timers.now());
    if (this.#acks.isMissing) this.#retrySoon();
    else this.#alarm.set(this.#backoff.retryAt);
  }

  #retrySoon(): void {
    this.#backoff.hurry(this.#timers.now());
    this.#alarm.set(this.#backoff.retryAt);
  }

  #acknowledge(): void {
    if (this.#connected) this.#send({ type: 'ack', seqno: this.#acks.take() });
    else this.#acks.putOff();
  }

  #askForNumbers(): void {
    this.#send({ type: 'numbersRequest' });
  }

  #send(message: Message): void {
    this.#network.send(this.#host, marshal(message));
  }

  /** Does what is due. */
  #wake(): void {
    const now = this.#timers.now();
    if (now >= this.#acks.due) this.#acknowledge();
    if (now >= this.#backoff.retryAt && this.#connected) {
      const movement = this.#network.movement?.(this.#host);
      const until = silentUntil(movement, this.#questions.bytesInFlight);
      this.#backoff.postpone(until, this.#acks.isMissing);
    }
    if (now >= this.#backoff.retryAt) this.#retry(now);
    this.#alarm.set(Math.min(this.#acks.due, this.#backoff.retryAt));
  }

  #retry(now: number): void {
    const isSilent = this.#backoff.expired(this.#isWaiting, now);
    if (!this.#connected) return;
    this.counters.retries++;
    if (isSilent) {
      this.#isRenewing = true;
      this.#network.renew(this.#host);
    }
    if (this.#isFull) return; // What is still to leave need not be sent again.
    if (this.#stage === 'numbers') this.#askForNumbers();
    this.#kind.onRetry();
    const { cursor, lastAcceptedOrOldest } = this.#questions;
    this.#questions.sendAgainFrom(Math.min(cursor, lastAcceptedOrOldest));
    this.#pump();
  }
}
