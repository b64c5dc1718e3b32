/**
 * # What a service says of the data of its hosts
 *
 * It makes hosts of the stores, each as it would start again, and tells what people want to know of one,
 * and what several must agree on.
 */
import type { DurableHost } from '../../../impl/framework/durable.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';

/** The store of a host that is stopped. */
export interface StoredHost {
  /** As people call the host. */
  readonly name: string;
  readonly endPoint: EndPoint;
  /** All hosts of the service, in their order. */
  readonly hosts: readonly EndPoint[];
  /** How the hosts may change, if they may. */
  readonly members?: StoreIdentity['members'];
  /** What all of them were given alike, by the names of the options. */
  readonly parameters: Readonly<Record<string, string | number | boolean>>;
  /** Gives a new host what is stored. */
  recover(host: DurableHost): void;
}

/** What a store has, by names for people. */
export type Contents = Readonly<Record<string, string | number>>;

export interface StoredService {
  describe(store: StoredHost): Contents;
  /** The name of the content that grows alike at all hosts, and so tells how far each is. */
  readonly progress?: string;
  /**
   * Gives a line for each contradiction. The stores may be those of some hosts only; nothing if these cannot
   * be compared without the others.
   */
  compare(stores: readonly StoredHost[]): readonly string[] | undefined;
}
