/**
 * # Registers a user's replicated service with the harness
 *
 * Enables trace and history checking for a service class passed to `defineServer`. The class is checked against the
 * application that specifies it. If its module exports no application, the class serves as its own specification, run
 * on its serialised state. The replicas must then still behave like a single machine.
 */
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { serviceTypeOf } from '../../../impl/main/rsl/ownService.ts';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import { decoded } from '../../../refinement/apps/decoded.ts';
import type { CallModel } from '../../../refinement/framework/linearizability.ts';
import type { Application } from '../../../spec/apps/application.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { ClientWorkload } from '../../models/serve/clientsProgram.ts';
import { machineCalls } from '../../models/serve/machineCalls.ts';
import type { RequestGenerator, System } from '../../models/system.ts';
import { blameDeviation, ClassAsSpecification, withFailures } from './classAsSpecification.ts';
import { replicaStores } from './stores.ts';
import { replicaTrace } from './trace.ts';

export function userService(
  service: ServiceClass,
  application?: Application,
  request?: RequestGenerator,
  ignore?: readonly string[],
): System {
  const ownSpec = new ClassAsSpecification(service);
  // Creating it calls the class, which a campaign must do under its checks.
  const spec = () => (application ? withFailures(application) : ownSpec.application());
  const name = service.serviceName;
  const serviceType = serviceTypeOf(service);
  const histories = (): CallModel => callModelOf(spec());
  return {
    name,
    about: 'a replicated service',
    campaigns: [],
    userClass: { service, application, request, ignore },
    clients: request && clientsFor(request),
    get traces() {
      const traced = replicaTrace({ service, application: spec() });
      const blame = application ? blameDeviation : ownSpec.blame.bind(ownSpec);
      return { [serviceType]: { ...traced, blame } };
    },
    histories: { [name]: histories, [serviceType]: histories },
    stores: { [serviceType]: replicaStores(service) },
  };
}

const clientsFor = (request: RequestGenerator): ClientWorkload => ({
  count: 4,
  request: (id, random) => request({ id, choose: (options) => random.pick(options) }),
  async connect(service, key) {
    const client = await RslClient.connect(service, { timeout: Number.POSITIVE_INFINITY, key });
    return { ask: (bytes) => client.submit(bytes), close: () => client.close() };
  },
});

const toMessage = (bytes: Bytes): AnyMessage => ({ type: 'bytes', bytes });

const callModelOf = (spec: Application): CallModel =>
  machineCalls(
    spec.name,
    {
      machine: {
        initial: spec.initial,
        handle(before, request) {
          const { state, reply } = spec.handle(before, String(request['bytes']));
          return { state, reply: toMessage(reply) };
        },
      },
      answers: () => true,
    },
    toMessage,
    (message, kind) => message && decoded(spec, kind, String(message['bytes'])),
  );
