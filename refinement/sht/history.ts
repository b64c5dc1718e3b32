/**
 * # The history of a hash table
 *
 * The state of the service as requests take effect one after the other, and an index by which a server's replies to a
 * client are found in the log.
 */
import type { Value } from '../../protocol/sht/keys.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type * as service from '../../spec/sht/service.ts';

export class ShtHistory {
  #state: service.State;
  /** For each row of the log, the previous row of the same server and client, or −1. */
  #previous: Log<number> = Log.of();
  /** The last row by server and client. */
  readonly #last = new Map<EndPoint, Map<EndPoint, number>>();

  /** A service with this table, in which no request has taken effect. */
  constructor(servers: ReadonlySet<EndPoint>, map: OrderedMap<Value>) {
    this.#state = { servers, map, executed: Log.of() };
  }

  /** A copy that changes independently. */
  copy(): ShtHistory {
    const copy = new ShtHistory(this.#state.servers, this.#state.map);
    copy.#state = this.#state;
    copy.#previous = this.#previous;
    for (const [server, last] of this.#last) copy.#last.set(server, new Map(last));
    return copy;
  }

  /** The state of the service; the same object as long as nothing changes. */
  get state(): service.State {
    return this.#state;
  }

  /** Sets the table, and adds the requests that took effect. */
  advance(map: OrderedMap<Value>, rows: readonly service.ExecutedRequest[]): void {
    const { servers, map: before } = this.#state;
    let { executed } = this.#state;
    if (rows.length === 0 && map === before) return;
    for (const row of rows) {
      let last = this.#last.get(row.server);
      if (last === undefined) {
        last = new Map();
        this.#last.set(row.server, last);
      }
      this.#previous = this.#previous.append(last.get(row.client) ?? -1);
      last.set(row.client, executed.length);
      executed = executed.append(row);
    }
    this.#state = { servers, map, executed };
  }

  /**
   * Returns the log index of a server's reply to a client, or `undefined` if there is none with this sequence number.
   */
  positionOf(server: EndPoint, client: EndPoint, replySeqno: number): number | undefined {
    const { executed } = this.#state;
    let position = this.#last.get(server)?.get(client) ?? -1;
    while (position >= 0) {
      if (executed.at(position)?.replySeqno === replySeqno) return position;
      position = this.#previous.at(position) ?? -1;
    }
    return undefined;
  }
}
