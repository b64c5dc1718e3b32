/** # The meaning of a library client's calls */
import type { ClientCall } from '../../../programs/history.ts';
import type { Condition, LibraryAction, Operation } from './actions.ts';
import { format, isError, type LibraryRequest, type Reply } from './history.ts';
import {
  type Atom,
  constant,
  type Effect,
  type Execution,
  type Expected,
  listingAtoms,
  NO_TTL,
  TOLERANCE_MS,
} from './model.ts';
import { afterChange, type Needs } from './rights.ts';

function execute(store: Execution, operation: Operation, index = 0): Expected {
  const { key } = operation;
  switch (operation.type) {
    case 'get':
      return store.get(key);
    case 'length':
      return store.get(key)?.length ?? null;
    case 'ttl':
      if (!store.has(key)) return null;
      return store.ttl(key) === NO_TTL ? NO_TTL : { near: store.ttl(key), within: TOLERANCE_MS };
    case 'set':
    case 'replace':
      store.set(key, operation.value, operation.type === 'set' ? NO_TTL : store.ttl(key));
      return null;
    case 'append':
      return store.append(key, operation.value);
    case 'delete':
    case 'persist':
      return store[operation.type](key);
    case 'expire':
      return store.expire(key, operation.ttl);
    case 'add': {
      const sum = store.add(key, BigInt(operation.amount));
      return typeof sum === 'number' ? sum : { error: `${sum} at ${index}` };
    }
  }
}

function holds(store: Execution, condition: Condition): boolean {
  const { type, key } = condition;
  if ('value' in condition) return store.get(key) === condition.value;
  if (!('ttl' in condition)) return store.has(key) === (type === 'exists');
  return store.has(key) && store.expiresWithin(key, condition.ttl) === (type === 'expiresWithin');
}

const needsOf = (
  operations: readonly Operation[],
  conditions: readonly Condition[] = [],
): Needs => ({
  reads: [...conditions, ...operations].map(({ key }) => key),
  writes: operations.flatMap(({ type, key }) => (/^(?:get|length|ttl)$/.test(type) ? [] : key)),
});

const transaction = ({
  conditions,
  operations,
  otherwise,
}: Extract<LibraryAction, { type: 'transaction' }>): Effect => ({
  needs: needsOf([...operations, ...otherwise], conditions),
  run(store) {
    const { state, changes } = store;
    const allHold = conditions.every((condition) => holds(store, condition));
    const results = (allHold ? operations : otherwise).map((each, i) => execute(store, each, i));
    const failure = results.find(isError);
    if (failure) Object.assign(store, { state, changes });
    return failure ?? [allHold, results];
  },
});

const administration = (action: LibraryAction): Effect => ({
  run(store) {
    const { accounts } = store.state;
    if (!('name' in action))
      return Object.entries(accounts)
        .map(([name, { password, rights }]) => [name, !!password, Object.entries(rights).sort()])
        .sort();
    store.state = { ...store.state, accounts: afterChange(accounts, action) };
    return null;
  },
});

export function libraryAtoms(
  call: ClientCall<LibraryRequest>,
  user: string | undefined,
  isAdministrator: boolean,
): readonly Atom[] {
  const { action } = call.request;
  const reply = call.reply as Reply | undefined;
  const base = { call, text: format(action), connection: call.client, user, reply };
  const atom = (clause: string, effect: Effect) => [{ ...base, clause, ...effect }];
  const anyError = constant({ error: '' });
  if ('name' in action || action.type === 'users')
    return isAdministrator
      ? atom('the store has the users that its administrator has set up', administration(action))
      : atom('only an administrator manages users', anyError);
  switch (action.type) {
    case 'as':
      return atom('a client cannot act as another user', anyError);
    case 'transaction':
      return atom('a transaction executes one branch entirely, or nothing', transaction(action));
    case 'range': {
      const listed = Array.isArray(reply) ? reply : undefined;
      const { keysOnly, limit = Number.POSITIVE_INFINITY } = action;
      return listingAtoms({ ...base, clause: '' }, action, listed, { keysOnly, limit });
    }
    case 'changes':
    case 'status':
      return atom('the revision counts the changes', {
        needs: {},
        readsRevision: true,
        run: ({ state }) => state.revision,
      });
    default:
      return atom(`${action.type} takes effect once, at one instant`, {
        needs: needsOf([action]),
        run: (store) => execute(store, action),
      });
  }
}
