/**
 * # The package
 *
 * What somebody needs who replicates a service of his own, or is a client of one or of a sharded hash
 * table:
 *
 *     import { defineServer, RslClient, ShtClient } from 'ironfleet';
 *
 * Whoever specifies and checks imports from `ironfleet/spec/…`, `ironfleet/protocol/…`,
 * `ironfleet/refinement/…` and `ironfleet/harness/…`.
 */
export { CounterService } from './apps/counter.ts';
export { KeyValueService } from './apps/keyValue.ts';
export type { Service, ServiceClass } from './apps/service.ts';
export { StoreService } from './apps/store.ts';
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
  ServiceUnreachableError,
  UnexpectedReplyError,
} from './client/errors.ts';
export { UsageError } from './commandLine/usageError.ts';
export { createCerts } from './identity/createCerts.ts';
export {
  type PrivateIdentity,
  readCredentials,
  readPrivateIdentity,
  readServiceIdentity,
  type ServerIdentity,
  type ServiceIdentity,
} from './identity/identity.ts';
export { RslAdministrator } from './rsl/client/administrator.ts';
export type { ChangeOptions, MemberChange } from './rsl/client/changeMembers.ts';
export {
  type ConnectOptions,
  RslClient,
  type RslClientCounters,
  type RslClientOptions,
  type SubmitOptions,
} from './rsl/client/client.ts';
export { CounterClient } from './rsl/client/counterClient.ts';
export { KvClient } from './rsl/client/keyValueClient.ts';
export { ImpossibleMembersError } from './rsl/client/memberSteps.ts';
export type { MemberSurvey } from './rsl/client/memberSurvey.ts';
export { OperationFailedError, StoreClient } from './rsl/client/storeClient.ts';
export {
  ChangesForgottenError,
  type StoreChange,
  type WatchOptions,
} from './rsl/client/storeWatch.ts';
export { defineServer } from './rsl/defineServer.ts';
export { type RslServerArguments, runRslServer, serviceTypeOf } from './rsl/server.ts';
export type { Surroundings } from './server/serve.ts';
export {
  type AdministratorOptions,
  type ArrangeOptions,
  ShtAdministrator,
} from './sht/client/administrator.ts';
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
  StuckError,
  UnansweredError,
  UnknownOwnerError,
} from './sht/client/errors.ts';
export { LockLostError, type LockOptions, type StoreLock } from './store/lock.ts';
export { type StoreUser, StoreUsers } from './store/users.ts';
