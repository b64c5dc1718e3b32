import { expect, test } from 'vitest';
import { count, type JsonOptions, jsonService, toJson } from '../../../dev/testing/jsonService.ts';
import { ClassCampaign, type Version } from './classCampaign.ts';

interface Release extends JsonOptions {
  readonly added?: readonly string[];
}

const versionOf = ({ added = [], ...options }: Release): Version => ({
  service: jsonService(options),
  requests: (_, random) => toJson(random.pick(['add', 'get', ...added])),
});

const OLD: Release = { load: (saved) => ({ count: saved.count ?? 0 }) };
const RAISED: Release = { statics: { requestsVersion: 2 } };
const DOUBLED: Release = {
  handle(state, op) {
    count(state, op);
    return count(state, op);
  },
};
const RESET: Release = {
  added: ['reset'],
  handle(state, op) {
    if (op === 'reset') state.count = 0;
    return count(state, op);
  },
};
const SWITCHED: Release = {
  added: ['switch'],
  handle(state, op) {
    if (op === 'switch') state.extra = 1;
    if (op === 'add') state.count += state.extra ?? 0;
    return count(state, op);
  },
};
const COUNTING: Release = {
  handle(state, op) {
    state.extra = (state.extra ?? 0) + 1;
    return count(state, op);
  },
};
const RENAMED: Release = {
  ...RAISED,
  save: (state) => ({ extra: state.count }),
  load: ({ extra = 0 }) => ({ count: extra }),
};
const MIGRATED: Release = { ...RENAMED, load: (saved) => ({ count: saved.extra ?? saved.count }) };

function compare(current: Release, previous = OLD): ClassCampaign {
  const campaign = new ClassCampaign(versionOf(current), versionOf(previous), () => []);
  Array.from(campaign.run(1, 60, 20));
  return campaign;
}

const verdictsOf = ({ deployments }: ClassCampaign) =>
  deployments.map(({ verdict }) => verdict).join(' ');

// The upgrades come first: with clean stops, after a crash, and under load.
test.each<[string, Release, string]>([
  ['no change', {}, 'SAFE SAFE SAFE SAFE SAFE'],
  ['a changed rule', DOUBLED, 'SAFE UNSAFE UNSAFE SAFE UNSAFE'],
  ['a new request', { ...RESET, ...RAISED }, 'SAFE SAFE SAFE BLOCKED SAFE SAFE'],
  ['a new request in the same version', RESET, 'UNSAFE UNSAFE UNSAFE UNSAFE UNSAFE'],
  ['a switched rule', { ...SWITCHED, ...RAISED }, 'SAFE SAFE SAFE BLOCKED SAFE UNSAFE'],
  ['a field of old requests', { ...COUNTING, ...RAISED }, 'SAFE UNSAFE UNSAFE BLOCKED SAFE UNSAFE'],
  ['a renamed field', RENAMED, 'UNSAFE UNSAFE UNSAFE BLOCKED UNSAFE UNSAFE'],
  ['a migrated field', MIGRATED, 'SAFE SAFE SAFE BLOCKED UNSAFE UNSAFE'],
  [
    'other bytes in the same version',
    { save: (state) => ({ ...state, extra: 0 }) },
    'UNSAFE UNSAFE UNSAFE UNSAFE UNSAFE',
  ],
  [
    'a rule and a format',
    { ...RENAMED, ...DOUBLED },
    'UNKNOWN UNSAFE UNSAFE BLOCKED UNKNOWN UNSAFE',
  ],
  ['another name', { statics: { serviceName: 'B' } }, 'UNSAFE UNSAFE UNSAFE UNSAFE UNSAFE'],
])('%s', (_, release, verdicts) => {
  expect(verdictsOf(compare(release))).toBe(verdicts);
});

test('nothing is safe if the version is lowered, or the previous one breaks a rule', () => {
  expect(verdictsOf(compare({}, RAISED))).toBe('UNSAFE UNSAFE UNSAFE UNSAFE UNSAFE');
  expect(verdictsOf(compare({}, { handle: () => Date.now() }))).toMatch(/^(?:UNKNOWN ?){5}$/);
});

test('only a rollback after new requests may be unsafe in a campaign that passes', () => {
  expect(compare({ ...SWITCHED, ...RAISED }).hasFailed).toBe(false);
  expect(compare(MIGRATED).hasFailed).toBe(true);
});

test('a new request that the previous version executes differently is noted', () => {
  const previous: Release = { handle: (state, op) => count(state, op === 'get' ? op : 'add') };
  expect(compare({ ...RESET, ...RAISED }, previous).ambiguousRequest).toEqual(toJson('reset'));
  expect(compare({ ...RESET, ...RAISED }).ambiguousRequest).toBeUndefined();
});
