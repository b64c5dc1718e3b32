/**
 * # Decodes a program's connection to Redis or Valkey into statements and results (see `wire.ts`)
 *
 * Each command has one reply, in order. The exceptions are subscriptions, which have one for each channel, and the
 * commands after `CLIENT REPLY OFF` or `SKIP`, which have none.
 * `#onCommand` queues each command. `#onReply` matches a reply with the oldest one, or reports it as a push.
 * A reply's `type` is as in RESP3: `>` is a push, `+` a simple string, `_` null and `%` a map.
 */
import { BaseDecoder, PendingQueue, type ResultEvent, setBounded } from './decoder.ts';
import { commandText, MAX_ITEMS_SHOWN, replyText, scriptText } from './redisText.ts';
import { isError, keywordOf, pairsOf, RespReader, type RespValue } from './resp.ts';
import { sha1 } from './sha1.ts';
import { MAX_PARAMETERS, ResultSummary } from './text.ts';

const MAX_SCRIPT_BYTES = 256 * 1024;
const COMMAND_LIMITS = {
  values: MAX_PARAMETERS,
  itemsPerAggregate: MAX_PARAMETERS,
  bytes: MAX_SCRIPT_BYTES,
};
const REPLY_LIMITS = { values: 200, itemsPerAggregate: 2 * MAX_ITEMS_SHOWN, bytes: 0 };

/** Commands whose replies the seed does not determine, such as memory statistics. */
const VOLATILE = /^(INFO|MEMORY|CLIENT LIST|CLIENT INFO)$/;
const WITH_SOURCE = /^(EVAL|SCRIPT LOAD|FUNCTION)$/;
const PUBLISH_CALL = /\(\s*["']s?publish["']/i;
const NO_REPLY: ResultEvent = { type: 'result', text: 'no reply requested', outcome: 'ok' };

interface Command {
  /** With the subcommand for `CLIENT` and `SCRIPT`. */
  readonly name: string;
  readonly isSilent: boolean;
  readonly isVolatile: boolean;
  /** For a subscription: the number of unconfirmed channels. Starts at 0 if the command names none, meaning "all". */
  unconfirmed: number;
}

export class RedisDecoder extends BaseDecoder {
  readonly #client = new RespReader('commands', COMMAND_LIMITS);
  readonly #server = new RespReader('replies', REPLY_LIMITS);
  readonly #pending = new PendingQueue<Command>();
  /** Excerpts of the scripts sent on this connection, by SHA-1. */
  readonly #scripts = new Map<string, string>();
  readonly #subscriptions = { channels: 0, patterns: 0, shards: 0 };
  #confirmations = new ResultSummary();
  #replyMode: 'ON' | 'OFF' | 'SKIP' = 'ON';
  #hasQueuedVolatile = false;
  #isResp3 = false;
  #isMonitoring = false;
  #isReplication = false;

  protected readClient(bytes: Buffer): void {
    if (this.#isReplication) return;
    const ends: number[] = [];
    this.commandEnds = ends;
    this.#client.read(bytes, (command, end) => {
      // The server ignores empty lines and arrays.
      if (command.length === 0 || this.#isReplication) return;
      this.#onCommand(command);
      if (!this.#isReplication) ends.push(end);
    });
  }

  protected readServer(bytes: Buffer): void {
    // The snapshot that a replica receives includes the primary's memory usage.
    this.isVolatile = this.#isReplication;
    if (this.#isReplication) return;
    this.#server.read(bytes, (reply) => this.#onReply(reply));
    if (this.#server.isWithinMessage && this.#expectsVolatile) this.isVolatile = true;
  }

  get #expectsVolatile(): boolean {
    const command = this.#pending.at(0);
    if (this.isInTransaction) return command?.name === 'EXEC' && this.#hasQueuedVolatile;
    return command?.isVolatile ?? false;
  }

  #onCommand(command: RespValue): void {
    const [first, second, third] = command.items;
    const word = keywordOf(first);
    const name = word === 'CLIENT' || word === 'SCRIPT' ? `${word} ${keywordOf(second)}` : word;
    if (name === 'REPLCONF' || name === 'PSYNC' || name === 'SYNC') {
      this.#isReplication = true;
      while (this.#pending.shift()) this.emit({ ...NO_REPLY, text: 'not decoded' });
      this.emitProtocol('replication');
      return;
    }
    const text = commandText(command, this.#scriptIn(name, command.items));
    const mayPublish =
      WITH_SOURCE.test(name)
      && command.items.some(({ bytes }) => PUBLISH_CALL.test(bytes.toString('latin1')));
    this.emit({ type: 'statement', text, parameters: [], ...(mayPublish && { mayPublish }) });
    this.#pending.push({
      name,
      isSilent: this.#advanceReplyMode(name, command.length === 3 ? keywordOf(third) : ''),
      isVolatile: VOLATILE.test(name),
      unconfirmed: command.length - 1,
    });
    this.#completeSilentCommands();
  }

  #scriptIn(name: string, words: readonly RespValue[]) {
    const index = name === 'SCRIPT LOAD' ? 2 : 1;
    const word = words[index];
    if (word === undefined) return undefined;
    if (name === 'EVALSHA' || name === 'EVALSHA_RO') {
      const text = this.#scripts.get(keywordOf(word).toLowerCase());
      return text === undefined ? undefined : { index, text };
    }
    if (name !== 'EVAL' && name !== 'EVAL_RO' && name !== 'SCRIPT LOAD') return undefined;
    const text = scriptText(word.bytes);
    setBounded(this.#scripts, sha1(word.bytes), text);
    return { index, text };
  }

  /** Returns true if the server will not reply to this command. `SKIP` silences itself and the next command. */
  #advanceReplyMode(name: string, argument: string): boolean {
    const before = this.#replyMode;
    const mode = name === 'CLIENT REPLY' ? argument : '';
    if (before === 'SKIP' || name === 'RESET' || mode === 'ON') this.#replyMode = 'ON';
    if (mode === 'OFF' || (mode === 'SKIP' && before !== 'OFF')) this.#replyMode = mode;
    return this.#replyMode !== 'ON' || (before === 'SKIP' && mode !== 'ON');
  }

  #completeSilentCommands(): void {
    while (this.#pending.at(0)?.isSilent) {
      this.#pending.shift();
      this.emit(NO_REPLY);
    }
  }

  #completeCommand(text: string, outcome: ResultEvent['outcome']): void {
    this.#pending.shift();
    this.emit({ type: 'result', text, outcome });
    this.#completeSilentCommands();
  }

  #onReply(reply: RespValue): void {
    const command = this.#pending.at(0);
    const kind = keywordOf(reply.items[0]);
    const { channels, patterns, shards } = this.#subscriptions;
    // In RESP2 a push looks like any other array, but a subscriber may send only a few commands.
    const mayBePush =
      reply.type === '>'
      || (!this.#isResp3 && (channels + patterns + shards > 0 || command?.name === kind));
    const isConfirmation = mayBePush && /^[PS]?(UN)?SUBSCRIBE$/.test(kind);
    const remaining = isConfirmation ? this.#countSubscriptions(kind, reply) : 0;
    if (isConfirmation && command?.name === kind) {
      this.#confirmations.add(replyText(reply));
      command.unconfirmed--;
      const isForAllChannels = command.unconfirmed < 0;
      if (isForAllChannels ? remaining > 0 : command.unconfirmed > 0) return;
      this.#completeCommand(this.#confirmations.text, 'ok');
      this.#confirmations = new ResultSummary();
      return;
    }
    const isMessage = mayBePush && /^[PS]?MESSAGE$/.test(kind);
    const isPush = reply.type === '>' || isConfirmation || isMessage;
    if (command === undefined || isPush || this.#isMonitorLine(reply))
      this.emit({ type: 'push', text: replyText(reply) });
    else this.#onResult(command, reply);
  }

  #isMonitorLine(reply: RespValue): boolean {
    return this.#isMonitoring && reply.type === '+' && /^\d+\.\d+ \[/.test(keywordOf(reply));
  }

  /** Returns how many subscriptions of this kind remain. The server counts channels and patterns together. */
  #countSubscriptions(kind: string, confirmation: RespValue): number {
    const counts = this.#subscriptions;
    const count = Number(keywordOf(confirmation.items[2]));
    if (/^S(UN)?SUB/.test(kind)) {
      counts.shards = count;
      return count;
    }
    const [changed, other] = kind.startsWith('P')
      ? (['patterns', 'channels'] as const)
      : (['channels', 'patterns'] as const);
    counts[changed] = count - counts[other];
    return counts[changed];
  }

  #onResult(command: Command, reply: RespValue): void {
    const { name } = command;
    const isVolatile = this.#expectsVolatile;
    const endsTransaction = this.isInTransaction && ['EXEC', 'DISCARD', 'RESET'].includes(name);
    if (isVolatile) this.isVolatile = true;
    if (endsTransaction) this.isInTransaction = false;
    this.#hasQueuedVolatile =
      this.isInTransaction && (this.#hasQueuedVolatile || command.isVolatile);
    if (isError(reply)) {
      this.#completeCommand(replyText(reply), 'error');
      return;
    }
    if (!this.isInTransaction) this.#updateState(name, reply);
    const text = isVolatile ? 'statistics of the server' : replyText(reply);
    if (!endsTransaction) this.#completeCommand(text, 'ok');
    else if (name !== 'EXEC') this.#completeCommand(text, 'rollback');
    else if (reply.type === '_')
      this.#completeCommand('null (a watched key has changed)', 'rollback');
    else this.#completeCommand(text, 'commit');
  }

  /** Updates the connection state after a successful command. */
  #updateState(name: string, reply: RespValue): void {
    if (name === 'MULTI') this.isInTransaction = true;
    else if (name === 'MONITOR') this.#isMonitoring = true;
    else if (name === 'CLIENT ID') this.session = Number(keywordOf(reply));
    else if (name === 'HELLO') {
      this.#isResp3 = reply.type === '%';
      const id = pairsOf(reply.items).find(([key]) => keywordOf(key) === 'ID');
      if (id !== undefined) this.session = Number(keywordOf(id[1]));
    } else if (name === 'RESET') {
      this.#isResp3 = false;
      this.#isMonitoring = false;
      Object.assign(this.#subscriptions, { channels: 0, patterns: 0, shards: 0 });
    }
  }
}
