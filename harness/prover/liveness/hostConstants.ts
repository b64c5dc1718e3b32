/**
 * # A host's constants are the ones that it was given
 *
 * Assumptions read the name and the parameters of a host from its state. A protocol that changed them, for example by
 * lowering a limit, would shrink its own theorems.
 */
import type { Situation, SymbolicSystem } from '../layered/symbolicSystem.ts';
import { execute, reject } from '../symbolic/context.ts';
import { isIdentical } from '../symbolic/items.ts';
import { getProperty } from '../symbolic/members.ts';
import type { RecordValue, Value } from '../symbolic/values.ts';

function requireFields(actual: Value, expected: RecordValue['fields']): void {
  for (const [name, value] of Object.entries(expected))
    if (!isIdentical(getProperty(actual, name), value))
      reject(
        `a host whose constant \`${name}\` may differ from its setting`,
        'Store the settings as they are given, and keep `constants` in every step.',
      );
}

export function requireGivenConstants({ protocol }: SymbolicSystem, { me }: Situation): void {
  const { constants } = me.state.fields;
  if (constants === undefined) return;
  const settings = protocol.settings.acting as RecordValue;
  const parameters = (settings.fields['parameters'] ?? settings) as RecordValue;
  execute(() => {
    requireFields(constants, { me: me.name });
    requireFields(getProperty(constants, 'parameters'), parameters.fields);
  });
}
