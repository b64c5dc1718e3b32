/**
 * # The clients
 *
 * For a program that only uses a service:
 *
 *     import { StoreClient } from 'ironfleet/client';
 *
 * This module loads no server code, and no tool that writes key files or service files, such as `RslAdministrator`.
 * `ironfleet` exports those too, along with the same classes as this module.
 */
export type { Text } from './apps/messages.ts';
export type { AdministratorOptions } from './client/caller.ts';
export {
  ClientClosedError,
  ClientRefusedError,
  type Fate,
  FateUnknownError,
  ReplyUnavailableError,
  RequestAbortedError,
  RequestError,
  RequestRefusedError,
  RequestTimeoutError,
  RequestTooLongError,
  ServersOutdatedError,
  ServiceError,
  ServiceUnreachableError,
  StuckError,
  UnexpectedReplyError,
} from './client/errors.ts';
export {
  type PrivateIdentity,
  readCredentials,
  readPrivateIdentity,
  readServiceIdentity,
  type ServerIdentity,
  type ServiceIdentity,
} from './identity/identity.ts';
export {
  type ConnectOptions,
  RslClient,
  type RslClientCounters,
  type RslClientOptions,
  type SubmitOptions,
} from './rsl/client/client.ts';
export { CounterClient } from './rsl/client/counterClient.ts';
export { KvClient } from './rsl/client/keyValueClient.ts';
export { ShtAdministrator } from './sht/client/administrator.ts';
export type { ArrangeOptions } from './sht/client/arrange.ts';
export {
  ShtClient,
  type ShtClientCounters,
  type ShtClientOptions,
  type ShtConnectOptions,
} from './sht/client/client.ts';
export {
  AnswerLostError,
  CutOffError,
  OrderRefusedError,
  QueueFullError,
  RefusedError,
  SilentHostError,
  UnansweredError,
  UnknownOwnerError,
} from './sht/client/errors.ts';
export { LockLostError, type LockOptions, type StoreLock } from './store/client/lock.ts';
export type { CacheOptions, StoreCache } from './store/client/storeCache.ts';
export {
  type ListOptions,
  type SetOptions,
  StoreClient,
  type TransactionOutcome,
  type WriteOptions,
} from './store/client/storeClient.ts';
export { OperationFailedError } from './store/client/storeRequests.ts';
export {
  ChangesForgottenError,
  type StoreChange,
  type StoreCommit,
  type WatchOptions,
} from './store/client/storeWatch.ts';
export type {
  Condition,
  StoreEntry,
  StoreOperation,
  StoreValue,
} from './store/machine/storeMessages.ts';
export { type StoreUser, StoreUsers } from './store/users.ts';
export { UsageError } from './support/usageError.ts';
