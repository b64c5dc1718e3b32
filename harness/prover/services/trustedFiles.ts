/**
 * # The files on which the theorem of a service depends
 *
 * An error in one of these can make a wrong protocol PROVED. An error in a proof cannot. A path that ends with `/` is a folder.
 */

/** The prover interprets the functions of a proof, but Node runs the top level of its modules. */
export const NO_TAMPERING =
  'the modules of a proof only define it: when Node runs their code, it neither changes other modules nor calls the prover';

const SHARED = [
  'spec/',
  'refinement/framework/proof/statement.ts',
  'refinement/framework/proof/facts.ts',
  'refinement/framework/proof/conditions.ts',
  'refinement/framework/wire.ts',
  'refinement/framework/formats.ts',
  'refinement/framework/byteStrings.ts',
  'harness/prover/',
];

/** The wire format determines what strangers can send. */
const filesOf = (service: string, ...imported: readonly string[]): readonly string[] => [
  `refinement/${service}/statement.ts`,
  `refinement/${service}/wire.ts`,
  ...imported,
  ...SHARED,
];

export const TRUSTED_FILES = {
  lock: filesOf('lock'),
  rsl: filesOf(
    'rsl',
    'refinement/rsl/stepConditions.ts',
    'refinement/rsl/survival.ts',
    'refinement/rsl/values.ts',
  ),
  sht: filesOf(
    'sht',
    'refinement/sht/stepConditions.ts',
    'refinement/sht/definitions.ts',
    'refinement/sht/vocabulary.ts',
    'protocol/sht/budget.ts',
    'protocol/sht/keys.ts',
    'protocol/sht/messages.ts',
  ),
};

const livenessFilesOf = (service: string, ...imported: readonly string[]): readonly string[] => [
  `refinement/${service}/liveness.ts`,
  'refinement/framework/liveness/theorem.ts',
  ...imported,
];

/** The theorems of liveness depend on these, too. */
export const TRUSTED_FOR_LIVENESS = {
  lock: livenessFilesOf('lock'),
  rsl: livenessFilesOf('rsl', 'refinement/framework/systemRefinement.ts'),
  sht: livenessFilesOf('sht'),
};
