/** # Campaigns on the hash table: which configurations are tried. */
import fc from 'fast-check';
import {
  COMPATIBLE,
  configurationErrors,
  DEFAULT,
  type Parameters,
} from '../../../protocol/sht/configuration.ts';
import { PARAMETERS } from '../../../spec/sht/parameters.ts';
import { behavioursOf, protocolBehavioursOf } from '../../search/campaign/behaviour.ts';
import { LIBRARY_EVERY, withClientLibrary } from '../../search/campaign/clientLibrary.ts';
import {
  arbitraryParameters,
  fixedParameters,
  orElse,
  weighted,
  withNewerParameters,
} from '../../search/campaign/parameters.ts';
import { DEFAULT_STEPS, longPlans } from '../../search/campaign/plans.ts';
import {
  type CampaignOptions,
  type CampaignService,
  fixesNothing,
  type TestCase,
} from '../../search/campaign/services.ts';
import {
  type SettingDefinitions,
  type SettingsOf,
  settingsFor,
} from '../../search/campaign/settings.ts';
import { namesOf } from '../../simulation/names.ts';
import {
  MAX_CLIENTS,
  MISTAKEN,
  type Mistake,
  type ShtConfig,
  shtConfig,
  shtHostConfig,
} from './configuration.ts';
import { shtHosts, shtProtocol } from './hosts.ts';
import { MAX_KEYS } from './keys.ts';

const SHT_SETTINGS = {
  clients: { takes: 'count', about: 'how many clients use the service (default: 1 to 6)' },
  keys: { takes: 'count', about: 'how many different keys they use (default: 2 to 150)' },
  administrators: {
    takes: 'nothing',
    about: 'only an administrator may have keys moved',
    otherwise: 'anybody may have keys moved, as in the original',
  },
  ...settingsFor(PARAMETERS, {
    maxValueBytes: 'bytes of a value, at most (default: a few)',
    maxStoreBytes: 'bytes that a table may take, with 64 for each key',
    maxDelegationKeys: 'keys that move at a time, at most (default: 1 to 1000)',
    maxDelegationBytes: 'bytes of values that move at a time, at most, unless one has more',
    maxDelegationsUnderWay: 'delegations under way to one host, at most',
    maxOrders: 'orders that a host keeps in mind, at most',
    maxRanges: 'ranges in a map, above which no more orders are taken',
    maxUnacked: 'messages that a client may leave unacknowledged, at most',
    maxUnackedBytes: 'bytes of values in these answers, at most',
    maxPeers: 'with how many others a host converses, at most',
    resendPeriod: 'after how long something unacknowledged is sent again',
    maxResent: 'messages that are sent again to one peer at a time, at most',
  }),
  durable: {
    takes: 'nothing',
    about: 'hosts persist their state and may restart after a crash',
    otherwise: 'crashed hosts never restart',
  },
} as const satisfies SettingDefinitions;

export type ShtSettings = SettingsOf<typeof SHT_SETTINGS>;

const fixedIn = (options: CampaignOptions<ShtSettings>) =>
  fixedParameters<Parameters>(SHT_SETTINGS, options);

/** Parameters at random; what is fixed is not drawn. */
function parametersWith(fixed: Partial<Parameters>): fc.Arbitrary<Parameters> {
  const drawn = fc.record({
    maxValueBytes: fc.constantFrom(0, 1, 6, 6, 20, COMPATIBLE.maxValueBytes),
    // Room for no key, for one, for a few, and for all.
    maxStoreBytes: orElse(5, DEFAULT.maxStoreBytes, fc.constantFrom(1, 80, 80, 150, 300, 900)),
    maxDelegationKeys: fc.constantFrom(1, 1, 1, 2, 4, COMPATIBLE.maxDelegationKeys),
    maxDelegationBytes: fc.constantFrom(1, 6, 12, 20, DEFAULT.maxDelegationBytes),
    maxDelegationsUnderWay: fc.constantFrom(1, 1, 1, 2, 4),
    maxOrders: fc.constantFrom(1, 2, 3, 3, DEFAULT.maxOrders),
    maxRanges: fc.constantFrom(2, 4, 8, DEFAULT.maxRanges, DEFAULT.maxRanges),
    maxUnacked: fc.constantFrom(1, 2, 4, COMPATIBLE.maxUnacked, COMPATIBLE.maxUnacked),
    maxUnackedBytes: orElse(2, COMPATIBLE.maxUnackedBytes, fc.constantFrom(1, 10)),
    maxPeers: orElse(3, COMPATIBLE.maxPeers, fc.integer({ min: MAX_HOSTS_DRAWN, max: 12 })),
    resendPeriod: fc.constantFrom(20, 100, 100, 1_000),
    maxResent: fc.constantFrom(1, 2, COMPATIBLE.maxResent),
    maxSeqno: orElse(11, Number.MAX_SAFE_INTEGER, fc.integer({ min: 1, max: 30 })),
    maxDelegations: orElse(5, Number.MAX_SAFE_INTEGER, fc.constantFrom(3, 4, 5, 5, 6, 7, 8, 12)),
    compatible: fc.constantFrom(true, false, false),
    forgetsClients: fc.constant(true),
  });
  const objectionsOf = (parameters: Parameters) =>
    configurationErrors({ hosts: ['a'] }, parameters);
  return arbitraryParameters(drawn, fixed, { COMPATIBLE, DEFAULT }, objectionsOf).map(
    (parameters) => ({
      ...parameters,
      forgetsClients: !parameters.compatible,
    }),
  );
}

/** What is different about the last host, mostly nothing; small enough for the original, too. */
function mistakes(fixed: Partial<Parameters>): fc.Arbitrary<Mistake | undefined> {
  if (['maxStoreBytes', ...Object.keys(MISTAKEN)].some((name) => name in fixed))
    return fc.constant(undefined);
  const limits = fc.record({
    maxValueBytes: fc.constantFrom(0, 1, 20),
    maxDelegationKeys: fc.constantFrom(1, 4, COMPATIBLE.maxDelegationKeys),
    // With room for a key or two, it makes the others wait who hand keys on to it.
    maxStoreBytes: fc.constantFrom(80, 150, DEFAULT.maxStoreBytes),
  });
  return orElse(3, undefined, limits);
}

/** Mostly few, so that they often meet; and now and then so many that to move them takes long. */
const KEY_COUNTS = [2, 2, 3, 3, 6, 6, 12, 12, 24, 24, 150];

/** The most hosts that are drawn. */
const MAX_HOSTS_DRAWN = 7;
const hostCounts = fc.oneof(
  weighted(1, 1),
  weighted(3, 2),
  weighted(5, 3),
  weighted(2, 4),
  weighted(2, 5),
  weighted(1, MAX_HOSTS_DRAWN),
);

const between = (name: string, value: number, most: number): readonly string[] =>
  value >= 1 && value <= most ? [] : [`${name} must be from 1 to ${most}, not ${value}`];

export const shtProtocolCampaign: CampaignService<ShtConfig, ShtSettings> = {
  name: 'sht',
  level: 'protocol',
  runs: 8_000,
  settings: SHT_SETTINGS,
  objections: (options) => {
    const fixed = fixedIn(options);
    const preset = fixed.compatible ? COMPATIBLE : DEFAULT;
    const { clients = 1, keys = 1 } = options.settings ?? {};
    const hosts = namesOf(options.hosts ?? 1);
    return [
      ...configurationErrors({ hosts }, { ...preset, ...fixed }),
      ...between('clients', clients, MAX_CLIENTS),
      ...between('keys', keys, MAX_KEYS),
    ];
  },
  remarks: () => [],
  config: shtConfig,
  usual: { hosts: 1, clients: 1, keys: 1, administrators: false, parameters: DEFAULT },
  shapes: (options) => {
    const { hosts, steps = DEFAULT_STEPS, settings = {} } = options;
    const { clients, keys, administrators, durable } = settings;
    const fixed = fixedIn(options);
    const drawn = fc.record({
      hosts: hosts === undefined ? hostCounts : fc.constant(hosts),
      clients: clients === undefined ? fc.constantFrom(1, 2, 4, 6) : fc.constant(clients),
      keys: keys === undefined ? fc.constantFrom(...KEY_COUNTS) : fc.constant(keys),
      administrators: administrators === undefined ? fc.boolean() : fc.constant(administrators),
      parameters: parametersWith(fixed),
      lastHost: mistakes(fixed),
      durable: durable === undefined ? fc.boolean() : fc.constant(durable),
    });
    const config = drawn.map((config) => {
      const { maxPeers } = config.parameters;
      // There is always room for all hosts, unless options fix it.
      const room = fixed.maxPeers ?? Math.max(maxPeers, config.hosts);
      const most = fixed.maxPeers === undefined ? config.hosts : Math.min(config.hosts, room);
      const parameters = { ...config.parameters, maxPeers: room };
      const { lastHost, durable, ...others } = { ...config, hosts: most, parameters };
      return {
        ...others,
        ...(lastHost !== undefined && most > 1 && { lastHost }),
        ...(durable && { durable }),
      };
    });
    return fc
      .record({ config, plan: longPlans(steps) })
      .map(withNewerParameters(PARAMETERS, fixed));
  },
  behaviours: (config) => protocolBehavioursOf(shtProtocol(config)),
};

/** One in this many behaviours with client libraries has hosts that often forget clients. */
const FORGETTING_EVERY = 4;

/** Hosts with room for one participant besides all hosts. Decides by other digits of the seed. */
const withForgetting =
  (options: CampaignOptions<ShtSettings>) =>
  ({ config, plan }: TestCase<ShtConfig>): TestCase<ShtConfig> => {
    const isChosen = Math.floor(plan.seed / LIBRARY_EVERY) % FORGETTING_EVERY === 0;
    const isPossible = !config.parameters.compatible && options.settings?.peers === undefined;
    if (config.clientLibrary === undefined || !isChosen || !isPossible) return { config, plan };
    const parameters = { ...config.parameters, maxPeers: config.hosts + 1 };
    return { config: { ...config, parameters }, plan };
  };

/** One in this many behaviours has answers in parts. Their steps are slow, so there are few. */
const LONG_VALUES_EVERY = 32;
const LONG_VALUES_STEPS = 20;

/** Decides by the seed, and only where no option says otherwise. */
const withLongValues =
  (options: CampaignOptions<ShtSettings>) =>
  ({ config, plan }: TestCase<ShtConfig>): TestCase<ShtConfig> => {
    if (!fixesNothing(options) || (plan.seed >>> 0) % LONG_VALUES_EVERY !== 1)
      return { config, plan };
    const few = { hosts: 1, clients: 1, keys: 2 };
    return {
      config: { ...few, administrators: true, parameters: DEFAULT, longValues: true },
      plan: { ...plan, steps: Math.min(plan.steps, LONG_VALUES_STEPS) },
    };
  };

/** Running hosts, in the same configurations; some clients use the client library. */
export const shtHostCampaign: CampaignService<ShtConfig, ShtSettings> = {
  ...shtProtocolCampaign,
  level: 'impl',
  shapes: (options) =>
    shtProtocolCampaign
      .shapes(options)
      .map(withClientLibrary)
      .map(withForgetting(options))
      .map(withLongValues(options)),
  config: shtHostConfig,
  behaviours: (config) => behavioursOf(shtHosts(config)),
};
