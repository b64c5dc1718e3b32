/** # A configuration of the hash table */
import { z } from 'zod';
import { COMPATIBLE, type ShtConfiguration } from '../../../protocol/sht/configuration.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { shtParameters } from '../../evidence/trace/parameters.ts';
import { librarySettings } from '../../search/campaign/clientLibrary.ts';
import { HEX_STRANGERS, hexClientName, hexHostNames, namesOf } from '../../simulation/names.ts';
import { STRANGERS } from '../../simulation/strangers.ts';
import { MAX_KEYS } from './keys.ts';

/** More hosts than there are letters to name them would be no service of this harness. */
export const MAX_HOSTS = 26;
export const MAX_CLIENTS = 90;

/** What an operator may have given one host differently from the rest. */
export const MISTAKEN = { maxValueBytes: true, maxDelegationKeys: true } as const;
const mistake = shtParameters
  .pick(MISTAKEN)
  .extend({ maxStoreBytes: z.int().min(1).exactOptional() });
export type Mistake = Readonly<z.infer<typeof mistake>>;

export const shtConfig = z.strictObject({
  hosts: z.int().min(1).max(MAX_HOSTS),
  /** How many clients use the table, besides those who have keys moved. */
  clients: z.int().min(1).max(MAX_CLIENTS),
  /** How many different keys they use. */
  keys: z.int().min(1).max(MAX_KEYS),
  /** Whether only an administrator may have keys moved. */
  administrators: z.boolean(),
  parameters: shtParameters,
  /** With what the last host was started instead, by mistake. */
  lastHost: mistake.optional(),
  /** Whether hosts write down what must survive a crash, and may start again. */
  durable: z.boolean().optional(),
});

/** Hosts that run may have clients that use the client library; otherwise they are simulated. */
export const shtHostConfig = shtConfig.extend({
  clientLibrary: librarySettings.optional(),
  /** Whether values are so long that the answers to one ask do not fit into one message. */
  longValues: z.boolean().optional(),
});

export type ShtConfig = Readonly<z.infer<typeof shtHostConfig>>;

/** The names of all participants. */
export interface Names {
  readonly hosts: readonly EndPoint[];
  /** The client at a place, counting from 1. */
  readonly client: (place: number) => EndPoint;
  /** Who has keys moved: an administrator, where there are any. */
  readonly administrator: EndPoint;
  readonly strangers: readonly EndPoint[];
  /** Who comes when the network works again, and has never been there before. */
  readonly newcomer: EndPoint;
  /** By other names for hosts, who is meant. */
  readonly aliases: ReadonlyMap<EndPoint, EndPoint>;
}

const aliasesOf = (hosts: readonly EndPoint[], mark: string): ReadonlyMap<EndPoint, EndPoint> =>
  new Map(hosts.map((host) => [`${mark}${host}`, host]));

/** Names in messages. */
export function namesInMessages({ hosts: count }: ShtConfig): Names {
  const hosts = namesOf(count);
  return {
    hosts,
    client: (place) => `client${place}`,
    administrator: 'admin1',
    strangers: STRANGERS,
    newcomer: 'newcomer',
    aliases: aliasesOf(hosts, 'key-of-'),
  };
}

/** The same where names are bytes. */
export function namesInBytes({ hosts: count }: ShtConfig): Names {
  const hosts = hexHostNames(count);
  return {
    hosts,
    client: hexClientName,
    administrator: 'ad',
    strangers: HEX_STRANGERS,
    newcomer: hexClientName(MAX_CLIENTS + 1),
    aliases: aliasesOf(hosts, '99'),
  };
}

/** What those are whom a behaviour names and who are neither hosts nor clients. */
export const rolesIn = ({ administrator, aliases }: Names): ReadonlyMap<EndPoint, string> =>
  new Map([
    [administrator, 'administrator'],
    ...[...aliases].map(([alias, host]) => [alias, `another name of ${host}`] as const),
  ]);

export const configurationOf = (
  { administrators, lastHost, durable }: ShtConfig,
  { hosts, administrator, aliases }: Names,
): ShtConfiguration => ({
  hosts,
  ...(administrators && { administrators: [administrator] }),
  aliases,
  ...(lastHost && { misconfigured: new Map([[hosts.at(-1) as EndPoint, lastHost]]) }),
  ...(durable && { durable }),
});

/** The least room that a host has for its table, in bytes. */
export const leastStoreBytes = ({ parameters, lastHost }: ShtConfig): number =>
  Math.min(parameters.maxStoreBytes, lastHost?.maxStoreBytes ?? Number.POSITIVE_INFINITY);

/** Whether no behaviour fills the table of a host. */
export const isNeverFull = (config: ShtConfig): boolean =>
  leastStoreBytes(config) >= COMPATIBLE.maxStoreBytes;

/** Whether hosts never run out of numbers for messages, or of delegations. */
export const isEndless = ({ parameters }: ShtConfig): boolean =>
  parameters.maxSeqno === Number.MAX_SAFE_INTEGER
  && parameters.maxDelegations === Number.MAX_SAFE_INTEGER;

/** Whether hosts have room for all participants that ever send them messages. */
export const isRoomy = ({ parameters, hosts, clients }: ShtConfig): boolean =>
  parameters.maxPeers >= hosts + clients + OTHERS;

/** Whether hosts forget clients when they have no room for another. */
export const forgets = (config: ShtConfig): boolean =>
  !isRoomy(config)
  && !config.parameters.compatible
  && config.parameters.forgetsClients
  && config.parameters.maxSeqno === Number.MAX_SAFE_INTEGER;

/** An administrator, two strangers and a newcomer. */
const OTHERS = 4;
