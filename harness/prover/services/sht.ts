/** # The sharded hash table as the subject of a proof */

import { PARAMETERS } from '../../../impl/sht/parameters.ts';
import {
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../protocol/sht/configuration.ts';
import type { Content, Message } from '../../../protocol/sht/messages.ts';
import { sht } from '../../../protocol/sht/sht.ts';
import { observedFrom, stated } from '../../../refinement/framework/proof/statement.ts';
import { shtLiveness } from '../../../refinement/sht/liveness.ts';
import { shtLivenessProofs } from '../../../refinement/sht/livenessProof/proofs.ts';
import { initialHistory } from '../../../refinement/sht/proof/history.ts';
import { shtProof } from '../../../refinement/sht/proof/proof.ts';
import { shtStatement } from '../../../refinement/sht/statement.ts';
import { stepConditions } from '../../../refinement/sht/stepConditions.ts';
import { isKey } from '../../../refinement/sht/vocabulary.ts';
import { GRAMMAR, readMessage } from '../../../refinement/sht/wire.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Parameter } from '../../../spec/framework/parameter.ts';
import { LOG } from '../layered/modelled.ts';
import {
  arrayOf,
  BOOLEAN,
  mapOf,
  optional,
  parametersLike,
  STRING,
  settingsOf,
} from '../layered/shorthands.ts';
import type { LayeredSubject } from '../layered/subject.ts';
import { tunablePaths } from './serverParameters.ts';
import { shtFormulas } from './shtFormulas.ts';
import { shtUnread } from './shtUnread.ts';
import { NO_TAMPERING } from './trustedFiles.ts';

/** `hostSettings` takes the place of `misconfigured`. */
export interface Settings extends Omit<ShtConfiguration, 'hosts' | 'misconfigured'> {
  readonly parameters: Parameters;
}

const SETTINGS = settingsOf<Settings>({
  parameters: parametersLike(DEFAULT),
  administrators: optional(arrayOf(STRING)),
  aliases: optional(mapOf(STRING, STRING)),
  durable: optional(BOOLEAN),
});

const ROWS = Object.entries(PARAMETERS) as [keyof typeof PARAMETERS, Parameter][];

/** The settings that `sht` accepts. Liveness needs their lower bounds. */
const isValid = (hosts: readonly EndPoint[], { parameters }: Settings): boolean =>
  parameters.maxPeers >= hosts.length
  && ROWS.every(
    ([name, { least = 1, original = 0, originalRule }]) =>
      parameters[name] >= least
      && (!parameters.compatible || originalRule === undefined || parameters[name] <= original),
  );

const hasValidKey = (content: Content): boolean =>
  (content.type !== 'get' && content.type !== 'set') || isKey(content.key);

function hasValidKeys(msg: Message): boolean {
  if (msg.type === 'ask') return msg.requests.every(hasValidKey);
  return msg.type !== 'single' || hasValidKey(msg.content);
}

export const shtSubjects: readonly LayeredSubject[] = [
  {
    name: 'all modes',
    proof: stated({ ...shtStatement, steps: stepConditions }, shtProof),
    liveness: { ...shtLiveness, proofs: shtLivenessProofs },
    settings: SETTINGS,
    // Compatible servers compare none of their settings. The proof needs no agreement in other modes either.
    hostSettings: {
      tunable: tunablePaths(PARAMETERS),
      fixed: ['parameters', 'administrators', 'aliases', 'durable'],
    },
    isValid,
    build(hosts, { parameters, ...configuration }: Settings) {
      const protocol = sht({ hosts, ...configuration }, parameters);
      return { protocol, initialHistory: () => observedFrom(initialHistory(hosts), protocol) };
    },
    wire: [
      { grammar: GRAMMAR, read: (bytes) => readMessage(bytes, false), guarantees: hasValidKeys },
    ],
    unread: [...shtUnread, LOG],
    formulas: shtFormulas,
    optionalFields: ['value', 'reply', 'reason', 'received', 'administrators', 'aliases'],
  },
];

export const shtClaim = {
  assumed: [NO_TAMPERING, 'the key of a get or a set has 64 bits, as the wire format guarantees'],
  tested: [
    'liveness of requests to compatible hosts, of clients that send shard commands, and of new clients at `maxPeers`',
    'a move finishes while further shard commands keep arriving, or while the recipient of another is down or full',
    'bounds on memory and messages',
    'the contents of rejections and status replies',
    'only administrators move keys, and their valid commands are accepted',
    'the implementation, with its disk',
  ],
};
