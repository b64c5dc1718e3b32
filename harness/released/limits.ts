/** Constants of earlier releases that are now limits or the state of a process. */
import * as entryMap from '../../impl/apps/entryMap.ts';
import * as allocate from '../../impl/framework/allocate.ts';
import { UNFINISHED_HANDSHAKES } from '../../impl/network/unfinishedHandshakes.ts';
import * as pendingRequests from '../../impl/rsl/pendingRequests.ts';
import * as proposer from '../../impl/rsl/proposer.ts';

export const CHUNK_BYTES = entryMap.CHUNK_BYTES.standard;
export const LONG_BYTES = allocate.LONG_BYTES.standard;
export const MAX_LOAD = pendingRequests.MAX_LOAD.standard;
export const MAX_LOG_BYTES = proposer.MAX_LOG_BYTES.standard;

export const MAX_CLIENT_LOAD: Readonly<pendingRequests.ClientLoad> = {
  requests: pendingRequests.MAX_CLIENT_REQUESTS.standard,
  cost: pendingRequests.MAX_CLIENT_COST.standard,
};

export const unfinishedHandshakes = UNFINISHED_HANDSHAKES.value;
