/** A service with JSON requests and state, in which a test can plant a mistake. */
import type { Service, ServiceClass } from '../../../impl/apps/service.ts';

export interface JsonState {
  count: number;
  items: unknown[];
  extra?: number;
}

/** Hooks: `save` and `load` transform the state in snapshots. `members` and `statics` override parts of the class. */
export interface JsonOptions {
  handle?(state: JsonState, request: unknown, bytes: Uint8Array): unknown;
  save?(state: JsonState): unknown;
  load?(saved: JsonState): Partial<JsonState>;
  members?(state: JsonState): Partial<Service>;
  readonly statics?: Partial<ServiceClass>;
}

export const toJson = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value ?? null));

function fromJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return undefined;
  }
}

/** Counts the requests `"add"`, and replies with the count. */
export const count = (state: JsonState, request: unknown): number =>
  request === 'add' ? ++state.count : state.count;

export function jsonService(options: JsonOptions): ServiceClass {
  const { handle = count, save = (state) => state, load = (saved) => saved } = options;
  const create = (fields: Partial<JsonState>): Service => {
    const state = { count: 0, items: [], ...fields };
    return {
      serialize: () => toJson(save(state)),
      handleRequest: (bytes) => toJson(handle(state, fromJson(bytes), bytes)),
      ...options.members?.(state),
    };
  };
  return {
    serviceName: 'App',
    initialize: () => create({}),
    deserialize: (bytes) => create(load(fromJson(bytes) as JsonState)),
    ...options.statics,
  };
}
