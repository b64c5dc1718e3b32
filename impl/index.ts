/**
 * # The package
 *
 * Exports all of `ironfleet/client`, and the API to run your own service, create keys and change the members of a
 * service:
 *
 *     import { defineServer } from 'ironfleet';
 *
 * Specifications and checks import from `ironfleet/harness`.
 */

export { CounterService } from './apps/counter.ts';
export { KeyValueService } from './apps/keyValue.ts';
export type { Service, ServiceClass } from './apps/service.ts';
export * from './client.ts';
export { createCerts } from './identity/createCerts.ts';
export { defineServer } from './main/rsl/defineServer.ts';
export { serviceTypeOf } from './main/rsl/ownService.ts';
export { type RslServerArguments, runRslServer } from './main/rsl/server.ts';
export { RslAdministrator } from './rsl/client/administrator.ts';
export type { ChangeOptions, MemberChange } from './rsl/client/changeMembers.ts';
export type { MemberSurvey } from './rsl/client/memberStatus.ts';
export { ImpossibleMembersError } from './rsl/client/memberSteps.ts';
export type { Surroundings } from './server/serve.ts';
export { StoreService } from './store/machine/store.ts';
