/**
 * # Why redirects lead to the owner of a key
 *
 * Suppose that the live hosts redirect a key only to each other, and none comes to own it. Then it stays in a
 * delegation between two of them (`inFlight`). But every such delegation is adopted (`adoption`). Each line is a
 * sentence with its formal claim about the host `at`: see refinement/framework/liveness/proof.ts.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { implies } from '../../framework/proof/facts.ts';
import { ownerAt } from '../definitions.ts';
import { type Carrier, carrierOf } from '../proof/carriers.ts';
import { channelOf, type History, isAdopted, isHost, owns, sentBy } from '../proof/history.ts';
import { adoption, ONLY_DELEGATIONS } from './delivery.ts';
import type { Sht } from './types.ts';

type Constants = Sht['constants'];

const CLAIMS = 'claims exactly the keys';
const WELL_FORMED = 'is well formed';
const WAS_SENT = 'the last delegation of a key was sent';
const OWNER_MOVES = 'only its owner moves';

/** The host to which `host` has last delegated the key, or else the first owner. */
const successorOf = (h: History, host: EndPoint, c: Constants): EndPoint =>
  carrierOf(sentBy(h, host), c.key).dst;

const lastDelegation = (h: History, c: Constants): Carrier => carrierOf(h.carriers, c.key);

function isAmongLive(h: History, c: Constants): boolean {
  const carrier = lastDelegation(h, c);
  return c.isLive(carrier.dst) && implies(!isAdopted(h, carrier), () => c.isLive(carrier.src));
}

const hasPassedOn = (h: History, c: Constants): boolean =>
  !owns(h, c.peer, c.key) && c.isLive(successorOf(h, c.peer, c));

/** A lemma, because the solver would follow the successors for ever in all later lines. */
const inFlight: Proof<Sht> = {
  'a host that lacks the key names its successor: the host to which it last delegated the key, or else the first owner':
    {
      invariant: {
        state: ({ constants: { me }, delegationMap }, c, h) =>
          isHost(h, successorOf(h, me, c))
          && [me, successorOf(h, me, c)].some((host) => host === ownerAt(delegationMap, c.key)),
      },
      using: [WELL_FORMED, 'an order moves', ONLY_DELEGATIONS],
    },
  'if all live hosts have live successors, the key is at a live host or in flight between two of them':
    {
      invariant: {
        history: (h, c) =>
          implies(
            c.everyLive((host) => c.isLive(successorOf(h, host, c))),
            () => isAmongLive(h, c),
          ),
      },
      using: [WELL_FORMED, CLAIMS, 'an order moves'],
    },
  'all live hosts lack the key, and have live successors': {
    forEachLive: 'peer',
    proof: {
      'a live host does not claim the key, and names a live host as its owner': {
        at: 'peer',
        hence: { history: hasPassedOn },
        using: [WELL_FORMED, CLAIMS],
      },
      'that is a fact of the history, which all hosts share': {
        at: 'host',
        hence: { history: hasPassedOn },
      },
    },
  },
  'the key is therefore in flight between two live hosts': {
    at: 'host',
    hence: { history: (h, c) => isAmongLive(h, c) && !isAdopted(h, lastDelegation(h, c)) },
  },
};

export const redirectsEnd: Proof<Sht> = {
  'a key cannot leave hosts that redirect it only to each other': {
    lemma: {},
    premises: [],
    proof: inFlight,
  },
  'none of them owns the key, so it stays in a delegation between two of them': {
    apply: 'a key cannot leave',
    with: () => ({}),
  },
  'only an owner can move the key, so its last delegation keeps the same sender': {
    at: 'host',
    pick: 'sender',
    sort: 'host',
    among: (_, c, h) => [lastDelegation(h, c).src],
    suchThat: (_, c, h) => lastDelegation(h, c).src === c.sender,
    using: [OWNER_MOVES],
  },
  'that delegation also keeps its recipient': {
    at: 'host',
    pick: 'recipient',
    sort: 'host',
    among: (_, c, h) => [lastDelegation(h, c).dst],
    suchThat: (_, c, h) => lastDelegation(h, c).dst === c.recipient,
    using: [OWNER_MOVES],
  },
  'that delegation also keeps its sequence number': {
    at: 'host',
    pick: 'seqno',
    sort: 'number',
    among: (_, c, h) => [lastDelegation(h, c).seqno],
    suchThat: (_, c, h) => lastDelegation(h, c).seqno === c.seqno,
    using: [OWNER_MOVES],
  },
  'the sender has sent that delegation, and the recipient never adopts it': {
    at: 'host',
    hence: {
      history: (h, c) => {
        const { adopted, sent } = channelOf(h, c.sender, c.recipient);
        return adopted < c.seqno && c.seqno <= sent;
      },
    },
    using: [WAS_SENT],
  },
  ...adoption,
};
