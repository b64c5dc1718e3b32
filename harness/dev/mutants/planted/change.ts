/** # Source changes that are planted in a protocol, to test the prover */
import { type Edit, type Patch, patch } from '../mutant.ts';

export interface PlantedChange {
  readonly name: string;
  readonly service: 'lock' | 'rsl' | 'sht';
  /** False for a refactoring, which must still be proved. */
  readonly isBug: boolean;
  /** The mode of the protocol to prove, such as 'fixed replicas', if the service has several. */
  readonly subject?: string | undefined;
  /** Set if only safety is to be checked. */
  readonly property?: 'safety';
  /** Set if the prover must reject the bug before any obligation, with a message that includes this text. */
  readonly rejectedWith?: string;
  readonly patches: readonly Patch[];
}

/** For each module of the protocol, its changes by name. */
type ChangesByModule = Readonly<Record<string, Readonly<Record<string, Edit | readonly Edit[]>>>>;

export const plant = (
  kind: Omit<PlantedChange, 'name' | 'patches'>,
  modules: ChangesByModule,
): readonly PlantedChange[] =>
  Object.entries(modules).flatMap(([module, changes]) =>
    Object.entries(changes).map(([name, change]) => {
      const edits = typeof change[0] === 'string' ? [change as Edit] : (change as readonly Edit[]);
      return {
        ...kind,
        name,
        patches: edits.map((edit) => patch(`protocol/${kind.service}/${module}.ts`, ...edit)),
      };
    }),
  );
