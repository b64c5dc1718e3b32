/**
 * # The form of each part of a description
 *
 * A key that is not listed here is an error: no tool would read it, and a verdict would say nothing about it.
 */
import type { ClockBounds } from '../../../protocol/framework/described/handlers.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { AnyDescription, AnyHostProgram } from '../describe/description.ts';
import { didYouMean, firstProblem, mustBe, type Problem } from './problems.ts';

/** An object with fixed keys. */
interface ObjectForm {
  readonly keys: Readonly<Record<string, Form>>;
  readonly required: readonly string[];
}

/** An object whose keys the author names. */
interface TableForm {
  readonly each: Form;
}

/** A value of the form `other` may have several types, or is checked elsewhere. */
export type Form =
  | keyof typeof SIMPLE_FORMS
  | ObjectForm
  | TableForm
  | { readonly functionOr: ObjectForm | TableForm };

const SIMPLE_FORMS = {
  function: { text: 'a function', fits: (value: unknown) => typeof value === 'function' },
  text: {
    text: 'a non-empty string',
    fits: (value: unknown) => typeof value === 'string' && value !== '',
  },
  flag: { text: 'true or false', fits: (value: unknown) => typeof value === 'boolean' },
  list: { text: 'a list', fits: Array.isArray },
  other: { text: 'anything', fits: () => true },
};

type PartOf<Name extends keyof AnyDescription> = NonNullable<AnyDescription[Name]>;

/** The compiler demands a form for each key of `Part`. */
const object = <Part>(
  keys: Record<keyof Part, Form>,
  required: readonly (keyof Part & string)[] = [],
): ObjectForm => ({ keys, required });

const FUNCTIONS: TableForm = { each: 'function' };

const PROGRAM_PARTS: Record<keyof AnyHostProgram, Form> = {
  initial: 'function',
  actions: { each: { functionOr: object({ after: 'other', do: 'function' }, ['after', 'do']) } },
  timers: FUNCTIONS,
  on: FUNCTIONS,
  collects: 'list',
  durable: 'other',
};

export const ROLE = object<AnyHostProgram>(PROGRAM_PARTS, ['initial']);

export const CLOCKS = object<ClockBounds>({
  drift: 'other',
  skew: 'other',
  jump: 'other',
  tick: 'other',
  wall: 'other',
});

export const DESCRIPTION = object<AnyDescription>(
  {
    name: 'text',
    about: 'text',
    hosts: 'other',
    settings: { each: 'other' },
    onlyIfAsked: 'list',
    messages: { each: 'other' },
    clocks: { functionOr: CLOCKS },
    network: 'other',
    roles: 'other',
    ...PROGRAM_PARTS,
    ghost: object<PartOf<'ghost'>>({ initial: 'function', sent: 'function', changed: 'function' }, [
      'initial',
    ]),
    initially: 'function',
    faults: object<PartOf<'faults'>>({
      mayCrash: { functionOr: FUNCTIONS },
      restarts: 'other',
      staysDown: 'other',
    }),
    spec: object<PartOf<'spec'>>(
      {
        view: 'function',
        next: { functionOr: FUNCTIONS },
        initial: { functionOr: FUNCTIONS },
        packets: { functionOr: FUNCTIONS },
        invariants: FUNCTIONS,
        show: 'function',
      },
      ['view'],
    ),
    invariants: FUNCTIONS,
    packetInvariants: FUNCTIONS,
    pairInvariants: FUNCTIONS,
    impossible: 'function',
    sometimes: FUNCTIONS,
    eventually: FUNCTIONS,
    eventuallyAlways: FUNCTIONS,
    leadsTo: { each: object({ when: 'function', later: 'function' }, ['when', 'later']) },
    within: 'other',
    exploreWhile: 'function',
    clients: object<PartOf<'clients'>>(
      {
        count: 'other',
        sends: 'list',
        request: 'function',
        answers: 'function',
        machine: object({ initial: 'other', handle: 'function' }, ['handle']),
      },
      ['request', 'answers', 'machine'],
    ),
    strangers: 'flag',
    implementation: object<PartOf<'implementation'>>(
      {
        create: 'function',
        state: 'function',
        toModel: 'function',
        durable: 'list',
        exact: 'other',
        encode: 'function',
        decode: 'function',
      },
      ['create', 'state'],
    ),
  },
  ['name', 'messages'],
);

/** `path` is that of the value in the description, and empty for the description itself. */
export function checkForm(path: string, value: unknown, form: Form): Problem {
  if (typeof form === 'string') {
    const { text, fits } = SIMPLE_FORMS[form];
    return fits(value) ? undefined : mustBe(path, text, value);
  }
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  if ('functionOr' in form) {
    if (isObject) return checkForm(path, value, form.functionOr);
    return typeof value === 'function' ? undefined : mustBe(path, 'a function or an object', value);
  }
  if (isObject)
    return 'each' in form ? checkTable(path, value, form) : checkKeys(path, value, form);
  const entries = form === FUNCTIONS ? ' with a function under each name' : '';
  return mustBe(path, `an object${entries}`, value);
}

function checkTable(path: string, table: object, { each }: TableForm): Problem {
  const prototype = Object.getPrototypeOf(table);
  if (prototype && Object.getPrototypeOf(prototype))
    return `\`${path}\` must be a plain object, because inherited entries would not count`;
  return firstProblem(Object.entries(table), ([name, value]) =>
    checkForm(/^[\w$]+$/.test(name) ? `${path}.${name}` : `${path}[${show(name)}]`, value, each),
  );
}

function checkKeys(path: string, value: object, { keys, required }: ObjectForm): Problem {
  const known = Object.keys(keys);
  const isSet = (name: string): boolean => Reflect.get(value, name) !== undefined;
  const unknown = Object.keys(value).find((name) => isSet(name) && !known.includes(name));
  if (unknown !== undefined) {
    const hint = didYouMean(unknown, known) || `; it may have ${known.join(', ')}`;
    return `${path ? `\`${path}\`` : 'a description'} has no \`${unknown}\`${hint}`;
  }
  const missing = required.find((name) => !isSet(name));
  if (missing) return path ? `\`${path}\` lacks \`${missing}\`` : `\`${missing}\` is missing`;
  return firstProblem(known.filter(isSet), (name) =>
    checkForm(path ? `${path}.${name}` : name, Reflect.get(value, name), keys[name] as Form),
  );
}
