/**
 * # The users' rights over time
 *
 * This states the rules of the manual anew, and imports neither the store nor its specification. One administrator
 * makes one change at a time, so the users pass through a sequence of versions.
 */
import type { ClientCall } from '../../../programs/history.ts';
import type { Access, UserChange } from './actions.ts';
import { format, USERS } from './history.ts';

interface Account {
  readonly password?: string | undefined;
  readonly rights: Readonly<Record<string, Access>>;
}

export type Accounts = Readonly<Record<string, Account>>;

/** What a request accesses. Every request also needs its user to exist. */
export interface Needs {
  readonly reads?: readonly string[];
  readonly writes?: readonly string[];
  readonly range?: KeyRange;
}

export interface KeyRange {
  readonly prefix: string;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

export const isInRange = (key: string, { prefix, from = '', to }: KeyRange): boolean =>
  key.startsWith(prefix) && from <= key && (to === undefined || key < to);

export const INITIAL_ACCOUNTS: Accounts = Object.fromEntries(
  USERS.map((name) => [name, { rights: { '': 'write' } }]),
);

export function afterChange(accounts: Accounts, change: UserChange): Accounts {
  const { [change.name]: account, ...others } = accounts;
  if (change.type === 'addUser') return { [change.name]: { rights: {} }, ...accounts };
  if (change.type === 'setPassword' && account)
    return { ...others, [change.name]: { ...account, password: change.password } };
  if (account === undefined || !('prefix' in change)) return others;
  const { [change.prefix]: _, ...kept } = account.rights;
  const rights = change.type === 'grant' ? { ...kept, [change.prefix]: change.access } : kept;
  return { ...others, [change.name]: { ...account, rights } };
}

const accessTo = (account: Account, key: string): Access =>
  account.rights[key] ?? (key === '' ? 'none' : accessTo(account, key.slice(0, -1)));

/** Returns why a request is denied, or `undefined` if it is allowed. Without a user, everything is allowed. */
export function denialReason(
  accounts: Accounts,
  user: string | undefined,
  { reads = [], writes = [], range }: Needs,
): string | undefined {
  if (user === undefined) return undefined;
  const account = accounts[user];
  if (account === undefined) return `${user} is removed`;
  const hidden = [...reads, ...(range ? samplesOf(range, account) : [])].find(
    (key) => accessTo(account, key) === 'none',
  );
  if (hidden !== undefined) return `${user} may not read "${hidden}"`;
  const fixed = writes.find((key) => accessTo(account, key) !== 'write');
  return fixed === undefined ? undefined : `${user} may not write "${fixed}"`;
}

/** One key of each part of a range in which the access is the same. The scenarios' prefixes are ASCII. */
function samplesOf(range: KeyRange, { rights }: Account): readonly string[] {
  const next = (prefix: string): string =>
    prefix.replace(/.$/, (last) => String.fromCharCode(last.charCodeAt(0) + 1));
  const prefixes = Object.keys(rights);
  return [range.prefix, range.from ?? '', ...prefixes, ...prefixes.map(next)].filter((key) =>
    isInRange(key, range),
  );
}

/** A value that calls change one after the other, each at some step between its start and its end. */
export class Timeline<Value> {
  readonly #versions: {
    readonly value: Value;
    readonly from: number;
    until: number;
    readonly call?: ClientCall;
  }[];
  latest: Value;

  constructor(value: Value) {
    this.#versions = [{ value, from: 0, until: Number.POSITIVE_INFINITY }];
    this.latest = value;
  }

  change(value: Value, call: ClientCall): void {
    const { startStep, endStep = Number.POSITIVE_INFINITY } = call;
    for (const version of this.#versions.slice(-1)) version.until = endStep;
    this.#versions.push({ value, from: startStep, until: Number.POSITIVE_INFINITY, call });
    this.latest = value;
  }

  /** A line about the call since which `holds` has been true at a step, if there is one. */
  formatSince(step: number, holds: (value: Value) => unknown): readonly string[] {
    const begun = this.#versions.filter(({ from }) => from <= step);
    const call = begun[begun.findLastIndex(({ value }) => !holds(value)) + 1]?.call;
    return call ? [`since     ${call.client}: ${call.text}, done in step ${call.endStep}`] : [];
  }

  /** The values that it may have had at some step of an interval. */
  during(start: number, end: number): readonly Value[] {
    return this.#versions
      .filter(({ from, until }) => from <= end && start <= until)
      .map(({ value }) => value);
  }
}

export const formatRights = (versions: readonly Accounts[], user = ''): string =>
  `rights    ${[...new Set(versions.map((each) => format(each[user]?.rights ?? 'removed')))].join(', then ')}`;
