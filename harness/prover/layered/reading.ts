/** # Reads a protocol and its safety proof: interprets their code, infers their types, and builds the obligations */
import { and } from '../smt/terms.ts';
import { reject } from '../symbolic/context.ts';
import { Annotations, type UnusedAnnotation } from './annotations.ts';
import type { Part } from './checks.ts';
import type { Discharger } from './discharge.ts';
import { Hosts } from './hosts.ts';
import { liveMajorityAxiom, majorityAxiom } from './majorities.ts';
import { Obligations } from './obligations.ts';
import { requirePlainTables } from './plainTables.ts';
import { requireDeclarativeProofs } from './proofModules.ts';
import { withHooks } from './session.ts';
import type { LayeredSubject } from './subject.ts';
import { type Situation, SymbolicSystem } from './symbolicSystem.ts';
import { inferTypes } from './typeInference.ts';

interface ReadingTask {
  readonly subject: LayeredSubject;
  readonly discharger: Discharger;
  /** The names of the parts that are needed. Default: all. */
  readonly only?: readonly string[] | undefined;
}

export interface Reading extends Omit<ReadingTask, 'only'> {
  readonly system: SymbolicSystem;
  readonly situation: Situation;
  readonly actions: readonly string[];
  /** The obligations of safety. */
  readonly parts: readonly Part[];
  readonly unused: readonly UnusedAnnotation[];
}

const MAX_ROUNDS = 10;

async function read({ subject, discharger, only }: ReadingTask, system: SymbolicSystem) {
  const { types, annotations, protocol } = system;
  const actions = [...new Set(protocol.actions.map(({ name }) => name))];
  const selected = protocol.actions.filter(({ name }) => only?.includes(name) ?? true);
  const needsOnlyActions = only?.every((name) => actions.includes(name));
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const situation = await inferTypes(system, discharger, selected);
    const { version } = types;
    const obligations = new Obligations(subject.proof, system, situation);
    const parts = [...(needsOnlyActions ? obligations.actionParts : obligations.parts)];
    // The contracts come right after the initial state and the actions.
    parts.splice(1 + situation.steps.length, 0, ...obligations.contractParts);
    // A condition has widened a type, by passing new arguments to a function. So the parts cover too few values.
    if (version !== types.version) continue;
    annotations.contracts.areChecksFinal = true;
    const unused = [...annotations.unused, ...obligations.unmatched];
    return { subject, discharger, system, situation, actions, parts, unused };
  }
  return reject(
    'conditions whose types keep growing',
    'Pass `foldPrefix` a function of a module or of the history.',
  );
}

/** The formulas of the reading are valid only until `use` has finished. */
export function withReading<Result>(task: ReadingTask, use: (reading: Reading) => Promise<Result>) {
  const { subject } = task;
  const hosts = new Hosts();
  const annotations = new Annotations(subject, 'proof', (collection, size) =>
    and(
      majorityAxiom(hosts, collection, size),
      subject.liveness === undefined || liveMajorityAxiom(hosts, collection, size),
    ),
  );
  return withHooks(annotations, async () => {
    requireDeclarativeProofs();
    requirePlainTables([subject.proof, subject.liveness]);
    return use(await read(task, new SymbolicSystem(subject, hosts, annotations)));
  });
}
