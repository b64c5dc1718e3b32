/**
 * # A service class as its own specification
 *
 * The trace checker needs a pure application. If a user's module exports none, `application` makes one by running the
 * class on its serialised state. A bug in the class then looks like a replica that deviates from the protocol. So
 * `blame` reports a violation as the service's if it concerns a reply or the service's state, or if a recent request
 * threw or has another result when it is executed again.
 */
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { isReadOnly } from '../../../impl/rsl/reads.ts';
import { isFatal, replyOf } from '../../../impl/rsl/serviceFailure.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import {
  ApplicationViolation,
  BoundaryViolation,
} from '../../../refinement/framework/violation.ts';
import { withHandler } from '../../../refinement/rsl/servedApplication.ts';
import {
  type Application,
  application,
  FAILURE_REPLY_BYTES,
  type HandleResult,
} from '../../../spec/apps/application.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { ClassViolation, GuardedClass } from '../apps/userClass/guardedClass.ts';
import { RULES } from '../apps/userClass/rules.ts';

interface Execution {
  readonly service: ServiceClass;
  readonly state: Bytes;
  readonly request: Bytes;
  /** Whether a request that throws leaves the state unchanged. Old logs differ; see `spec/apps/undoSwitch.ts`. */
  readonly undoes: boolean;
  /** Absent if the class threw an exception that stops a server. */
  result?: HandleResult<Bytes>;
}

export interface UserApplication extends Application {
  /** The application that keeps the changes of a request that throws, as old logs need. Absent if it is the same. */
  readonly beforeUndo?: Application;
}

const RECENT_EXECUTIONS = 32;

/** The reply to a request that throws. Only its length is read, so the runtime need not allocate it. */
const FAILURE_REPLY = '\0'.repeat(FAILURE_REPLY_BYTES);

/** Wraps a user's specification: a request on which it throws gets `FAILURE_REPLY`, and leaves the state unchanged. */
export const withFailures = (spec: Application): Application =>
  Object.assign(
    withHandler(spec, (state, request) => {
      try {
        return spec.handle(state, request);
      } catch {
        return { state, reply: FAILURE_REPLY };
      }
    }),
    spec.limitedTo && {
      limitedTo: (bytes: number) => withFailures(spec.limitedTo?.(bytes) ?? spec),
    },
  );

export class ClassAsSpecification {
  readonly #service: ServiceClass;
  readonly #recent: Execution[] = [];

  constructor(service: ServiceClass) {
    this.#service = service;
  }

  application(service = this.#service): UserApplication {
    const beforeUndo = this.#applicationOf(service, false);
    return { ...this.#applicationOf(service, true), beforeUndo };
  }

  #applicationOf(service: ServiceClass, undoes: boolean): Application {
    const initial = service.initialize();
    return application<Bytes>({
      name: service.serviceName,
      initial: toBytes(initial.serialize()),
      handle: (state, request) => {
        const execution: Execution = { service, state, request, undoes };
        if (this.#recent.push(execution) > RECENT_EXECUTIONS) this.#recent.shift();
        execution.result = execute(execution);
        return execution.result;
      },
      serialize: (state) => state,
      deserialize(bytes) {
        try {
          return toBytes(service.deserialize(ofBytes(bytes)).serialize());
        } catch {
          return undefined;
        }
      },
      ...(initial.reads && {
        reads: (request: Bytes) => isReadOnly(initial, ofBytes(request)),
      }),
      ...(service.limitedTo && {
        limitedTo: (bytes: number) => this.application(service.limitedTo?.(bytes)),
      }),
    });
  }

  /** Restates an error of the trace checker as the service's violation. Returns `undefined` if it is not to blame. */
  blame(error: unknown, step: number): BoundaryViolation | undefined {
    const violation = error instanceof BoundaryViolation ? error : undefined;
    const hasThrown = ({ result }: Execution): boolean => result === undefined;
    const suspects = this.#recent.filter(
      (each) => hasThrown(each) || (violation && !isReproducible(each)),
    );
    if (suspects.length === 0 && !concernsService(error)) return undefined;
    // The first broken rule supplies the evidence. An execution may break one and still be reproducible.
    const broken = [...suspects, ...this.#recent].map(brokenRule).find(Boolean);
    const subject = new GuardedClass(this.#service);
    subject.step = violation?.place.step ?? step;
    const difference = concernsService(error) ? error.difference : undefined;
    const blamed = subject.violation(RULES.trace, { ...broken?.evidence, difference });
    blamed.place = violation?.place ?? blamed.place;
    return blamed;
  }
}

/** The counterpart of `blame` for a class that has a separate specification. */
export function blameDeviation(error: unknown): BoundaryViolation | undefined {
  if (!concernsService(error)) return undefined;
  const failed = 'the service has the replies and states of its `application`';
  const violation = new ApplicationViolation(error.place, { failed }, error.difference);
  return violation.withDetails([`    ${RULES.trace.advice}`]);
}

const concernsService = (error: unknown): error is BoundaryViolation =>
  error instanceof BoundaryViolation && /\.(?:reply|app)\b/.test(error.difference?.path ?? '');

function execute({ service, state, request, undoes }: Execution): HandleResult<Bytes> {
  const instance = service.deserialize(ofBytes(state));
  let reply = FAILURE_REPLY;
  try {
    reply = toBytes(replyOf(instance, ofBytes(request)));
  } catch (error) {
    if (isFatal(error)) throw error;
    if (undoes) return { state, reply };
  }
  return { state: toBytes(instance.serialize()), reply };
}

function isReproducible(execution: Execution): boolean {
  try {
    return equal(execute(execution), execution.result);
  } catch {
    return false;
  }
}

/** Executes the request again, to locate a throw, a clock or random numbers. */
function brokenRule({ service, state, request }: Execution): ClassViolation | undefined {
  const subject = new GuardedClass(service);
  try {
    subject.initialize();
    const instance = subject.restore('deserialize', [state]);
    subject.handle(instance, ofBytes(request));
    subject.serialize(instance);
    const [read] = subject.environment.reads.values();
    return (
      read
      && subject.violation(RULES[read.kind], {
        cause: `it calls \`${read.callee}\``,
        source: read.source,
      })
    );
  } catch (error) {
    if (error instanceof ClassViolation) return error;
    throw error;
  }
}
