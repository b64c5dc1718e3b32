import fc from 'fast-check';
import { expect, test } from 'vitest';
import { arbitraryReplicas } from '../harness/services/rsl/arbitraryReplicas.ts';
import { rslProtocolCampaign } from '../harness/services/rsl/campaign.ts';
import { rslProtocol } from '../harness/services/rsl/hosts.ts';
import { anyHosts } from '../harness/services/sht/anyHost.ts';
import { shtHostCampaign } from '../harness/services/sht/campaign.ts';
import { shtProtocol } from '../harness/services/sht/hosts.ts';
import { Random } from '../harness/simulation/random.ts';
import { ValueMutator } from '../harness/simulation/valueMutator.ts';
import { simulate } from '../harness/testing/simulate.ts';
import { CounterService } from '../impl/apps/counter.ts';
import { counter } from '../spec/apps/counter.ts';
import { difference, show } from '../spec/framework/difference.ts';
import { kindOf } from '../spec/framework/kind.ts';

const STATES = 500;
const TIMES = 20;
const BEHAVIOURS = 12;

const configsOf = (campaign) =>
  fc.sample(campaign.shapes({}), { seed: 1, numRuns: 100 }).map(({ config }) => config);
const [REPLICAS, TABLES] = [rslProtocolCampaign, shtHostCampaign].map(configsOf);

/** Running hosts, each with its state in the protocol; protocols that have all states; and what is not compared. */
const HOSTS = [
  [
    'replica',
    (random) => arbitraryReplicas({ service: CounterService, application: counter }, random),
    REPLICAS.map(rslProtocol),
    undefined,
  ],
  // A host only receives what was sent to itself.
  [
    'host of the hash table',
    (random) => anyHosts(random.pick(TABLES), random),
    TABLES.map(shtProtocol),
    /^received\.(dst|msg\.dst)$/,
  ],
];

/** Such as `acceptor.votes`. */
const fieldAt = (path) => /^\w+(\.\w+)?/.exec(path)[0].replace(/\.(get|has|size|length)$/, '');

const fieldsOf = (state) =>
  Object.entries(state).flatMap(([part, value]) =>
    kindOf(value) === 'record' ? Object.keys(value).map((name) => `${part}.${name}`) : [part],
  );

test.each(HOSTS)('a running %s is told from one in any other state', (_, draw, all, same) => {
  const random = new Random(1);
  const alterations = new ValueMutator();
  for (const [seed, protocol] of all.slice(0, BEHAVIOURS).entries()) {
    simulate(protocol, seed, 400, { act: ({ step: { state } }) => alterations.learn(state) });
  }
  const fields = new Set();
  const altered = new Set();
  for (let states = 0; states < STATES; ) {
    const { refinement, situations } = draw(random);
    for (const { impl, state } of situations) {
      states++;
      alterations.learn(state);
      const { constants: _, ...known } = state;
      for (const field of fieldsOf(known)) fields.add(field);
      for (let left = TIMES; left > 0; left--) {
        const other = { ...state, ...alteredOf(() => alterations.alter(known, random)) };
        const path = difference(state, other)?.path.slice(1);
        if (path === undefined || same?.test(path)) continue;
        altered.add(fieldAt(path));
        if (!isNoticed(refinement, impl, other)) expect.fail(`${path}: ${show(other, 300)}`);
      }
    }
  }
  expect([...fields].filter((field) => !altered.has(field) && !same?.test(field))).toEqual([]);
});

/** Nothing new where a map refuses an altered key. */
function alteredOf(alter) {
  try {
    return alter();
  } catch {
    return {};
  }
}

/** Whether a comparison finds a difference, or cannot read data of another kind. */
function isNoticed(refinement, impl, state) {
  try {
    return refinement.compare(impl, state) !== undefined;
  } catch {
    return true;
  }
}
