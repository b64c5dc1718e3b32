/**
 * # Service-specific inspection of stored data
 *
 * A service recovers a host from each durable store, as a restart would. It can then summarise one store, or check that
 * several are consistent.
 */
import type { DurableHost } from '../../../impl/framework/durable.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';

/** The durable store of a stopped host. */
export interface StoredHost {
  /** The host's display name. */
  readonly name: string;
  readonly endPoint: EndPoint;
  /** All hosts of the service, in their order. */
  readonly hosts: readonly EndPoint[];
  /** The membership configuration, if membership can change. */
  readonly members?: StoreIdentity['members'];
  /** The options that are the same on all hosts, by name. */
  readonly parameters: Readonly<Record<string, string | number | boolean>>;
  /** Replays the stored data into a new host. */
  recover(host: DurableHost): void;
}

/** Facts about a store, keyed by display label. */
export type StoreSummary = Readonly<Record<string, string | number>>;

export interface StoredService {
  describe(store: StoredHost): StoreSummary;
  /** The key of the summary entry that grows in the same way on all hosts, and so measures their progress. */
  readonly progress?: string;
  /**
   * Returns one line per inconsistency. `stores` may cover only some hosts; returns `undefined` if they cannot be
   * compared without the others. Calls `onUnchecked` with a line for each comparison that the data does not allow.
   */
  compare(
    stores: readonly StoredHost[],
    onUnchecked?: (line: string) => void,
  ): readonly string[] | undefined;
}
