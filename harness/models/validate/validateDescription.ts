/**
 * # Validation of descriptions
 *
 * The compiler finds these mistakes too, but Node runs TypeScript without type checking. They would then surface late
 * and far from their cause, or never. `../compile/consistency.ts` checks afterwards that the parts fit together.
 */

import { entryOf } from '../../../protocol/framework/described/names.ts';
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type {
  AnyDescription,
  AnyHostProgram,
  RoleCounts,
  RoleTable,
} from '../describe/description.ts';
import { checkMessages } from './messageTable.ts';
import { checkNumbers } from './numbers.ts';
import { checkForm, DESCRIPTION, ROLE } from './parts.ts';
import { firstProblem, mustBe, type Problem, throwIfProblem } from './problems.ts';

/** `roles` is the result of the description's function of that name. Throws a TypeError if a part is malformed. */
export function validateDescription(
  description: AnyDescription,
  roles: RoleTable | undefined,
): void {
  throwIfProblem(
    description.name,
    checkForm('', description, DESCRIPTION)
      ?? (roles === undefined ? checkUniformHosts(description) : checkRoles(description, roles))
      ?? checkNumbers({ ...description, hosts: 1 })
      ?? checkSettings(description)
      ?? checkProperties(description)
      ?? checkCrashes(description)
      ?? checkStaysDown(description, Object.keys(roles ?? {}))
      ?? checkMessages(description.messages)
      ?? checkExact(description.implementation?.exact ?? []),
  );
}

function checkUniformHosts({ hosts = 1, initial }: AnyDescription): Problem {
  if (kindOf(hosts) === 'record')
    return '`hosts` names roles, but `roles` is missing: it defines the program of each role';
  return initial === undefined ? '`initial` is missing' : checkNumbers({ hosts });
}

function checkRoles(description: AnyDescription, roles: RoleTable): Problem {
  if (kindOf(roles) !== 'record' || Object.keys(roles).length === 0) {
    return `\`roles\` must return the program of each role, such as (role) => ({ worker: role({ initial, on }) }), not ${show(roles, 40)}`;
  }
  const names = Object.keys(roles);
  if (kindOf(description.hosts) !== 'record') {
    const example = names.map((role) => `${role}: 1`);
    return `\`hosts\` must specify how many hosts each role has, such as { ${example.join(', ')} }`;
  }
  const shared = Object.keys(ROLE.keys).find(
    (part) => Reflect.get(description, part) !== undefined,
  );
  if (shared !== undefined)
    return `hosts have roles, so \`${shared}\` must be defined in each of \`roles\``;
  const counts = description.hosts as RoleCounts;
  if (Object.values(counts).filter(Array.isArray).length > 1) {
    return 'in `hosts`, only one role can have several numbers';
  }
  const keys = Object.fromEntries(names.map((role) => [role, 'other' as const]));
  const programs = Object.values(roles);
  return (
    checkForm('hosts', counts, { keys, required: names })
    ?? firstProblem(Object.values(counts), (hosts) => checkNumbers({ hosts }))
    ?? checkForm('roles', roles, { each: ROLE })
    ?? firstProblem(programs, (program) => checkNumbers(program) ?? checkDelays(program, programs))
  );
}

/** The roles' actions of one name become one action, which has one delay. */
function checkDelays({ actions = {} }: AnyHostProgram, all: readonly AnyHostProgram[]): Problem {
  const name = Object.keys(actions).find((each) =>
    all.some((other) => {
      const action = entryOf(other.actions, each);
      return action && Object(action).after !== Object(actions[each]).after;
    }),
  );
  return name && `two roles have an action \`${name}\`, with a different \`after\`; rename one`;
}

const PROPERTY_PARTS = [
  ...(['spec', 'invariants', 'packetInvariants', 'pairInvariants'] as const),
  ...(['eventually', 'eventuallyAlways', 'leadsTo', 'clients'] as const),
];

const checkProperties = (description: AnyDescription): Problem =>
  PROPERTY_PARTS.some((part) => description[part])
    ? undefined
    : 'there is no property to check; add `spec`, `invariants` or `clients`';

function checkCrashes({ faults }: AnyDescription): Problem {
  if (faults === undefined) return undefined;
  const { mayCrash, restarts, staysDown } = faults;
  if (restarts !== undefined) {
    return Number.isInteger(restarts) && restarts > 0
      ? undefined
      : `${mustBe('faults.restarts', 'a positive integer', restarts)}; for hosts that never crash, omit \`durable\``;
  }
  const hasCondition = typeof mayCrash === 'function' || Object.keys(mayCrash ?? {}).length > 0;
  return hasCondition || staysDown !== undefined
    ? undefined
    : '`faults` needs `mayCrash`, `restarts` or `staysDown`';
}

function checkStaysDown({ faults }: AnyDescription, roles: readonly string[]): Problem {
  const { staysDown } = faults ?? {};
  if (staysDown === undefined || typeof staysDown === 'function') return undefined;
  const isByRole = kindOf(staysDown) === 'record';
  const unknown = isByRole && Object.keys(staysDown).find((role) => !roles.includes(role));
  if (unknown) return `\`faults.staysDown\` names \`${unknown}\`, which is no role`;
  const counts: readonly unknown[] = isByRole ? Object.values(staysDown) : [staysDown];
  const isCount = (count: unknown) =>
    count === 'minority' || (Number.isInteger(count) && Number(count) >= 0);
  const expected = "a number of hosts, 'minority', one of those for each role, or a function";
  return counts.every(isCount) ? undefined : mustBe('faults.staysDown', expected, staysDown);
}

function checkExact(exact: object): Problem {
  const isRecord =
    kindOf(exact) === 'record' && Object.values(exact).every((value) => typeof value === 'boolean');
  const expected = 'a list of names, or have true or false under each name';
  return Array.isArray(exact) || isRecord
    ? undefined
    : mustBe('implementation.exact', expected, exact);
}

/** Each setting needs at least one value, and all values must be expressible on the command line. */
function checkSettings({ settings = {}, onlyIfAsked = [] }: AnyDescription): Problem {
  for (const [name, declared] of Object.entries(settings as object)) {
    const values = Array.isArray(declared) ? declared : Object.keys(Object(declared));
    const isValid =
      typeof declared === 'object'
      && values.length > 0
      && values.every(
        (each) => ['string', 'boolean'].includes(typeof each) || Number.isFinite(each),
      );
    const expected = 'a list of the values that it can have, such as [1, 2]';
    if (!isValid) return mustBe(`settings.${name}`, expected, declared);
  }
  const unknown = onlyIfAsked.map(String).find((name) => !Object.hasOwn(settings, name));
  return unknown && `\`onlyIfAsked\` has \`${unknown}\`, which is not a setting`;
}
