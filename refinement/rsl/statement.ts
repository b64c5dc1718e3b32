/** # What `ironfleet prove rsl` proves: see refinement/framework/proof/statement.ts */
import type { Constants } from '../../protocol/rsl/configuration.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { Application, AppState } from '../../spec/apps/application.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import * as service from '../../spec/replication/service.ts';
import { identical } from '../framework/proof/facts.ts';
import type { Statement, Types } from '../framework/proof/statement.ts';
import { eventsOf, type SurvivalEvent, survival } from './survival.ts';

/** What all replicas share. */
export interface Setting extends Pick<Constants, 'replicas' | 'parameters' | 'members'> {
  readonly application: Application;
}

/** A read, and a state that the application has had since a replica received it. */
export interface Sample extends service.Request {
  readonly app: AppState;
}

export interface RslTypes extends Types {
  readonly setting: Setting;
  readonly host: Replica;
  readonly message: Message;
  readonly state: service.State & { readonly commands: readonly service.ExecutedRequest[] };
  readonly request: service.RequestMessage;
  readonly reply: service.ReplyMessage;
  readonly event: SurvivalEvent;
  readonly sample: Sample;
}

/** Administrators occupy entries of the reply cache, which leaves fewer for clients. */
export const sessionsOf = ({
  parameters,
  members,
}: Pick<Setting, 'parameters' | 'members'>): number =>
  parameters.maxCachedReplies - (members?.administrators.length ?? 0);

export const mayBeCommand = (
  { members }: Pick<Setting, 'members'>,
  { client, request }: service.Request,
): boolean => members?.administrators.includes(client) === true && request.startsWith('Members:');

const repliesIn = ({ src, dst, msg }: Packet<Message>): readonly Packet<service.ReplyMessage>[] =>
  msg.type === 'reply' ? [{ src, dst, msg }] : [];

export const rslStatement: Statement<RslTypes> = {
  requestsIn: ({ src, dst, msg }) => (msg.type === 'request' ? [{ src, dst, msg }] : []),
  repliesIn,

  init: (s, { application, replicas }) => service.init(s, application, new Set(replicas)),
  next: (s, t, setting) =>
    setting.parameters.compatible
      ? service.next(s, t, setting.application)
      : service.nextAtMostOnce(s, t, setting.application, sessionsOf(setting)),
  correspondence: (packets, s) => service.correspondence(packets, s, s.commands),

  meaning: {
    init: 'the application is in its initial state, and the log is empty',
    next: 'the application executes requests, which the log keeps; unless replicas are compatible, none twice (`nextAtMostOnce`), though clients that count from 0 have this only while they are cached',
    correspondence: 'the log has only requests that clients sent, and every reply to a write',
  },

  eventsOf,
  samplesOf: (received, { app }) =>
    received
      .filter(({ msg }) => msg.isRead === true)
      .map(({ src, msg }) => ({ client: src, seqno: msg.seqno, request: msg.request, app })),

  guarantees: {
    'a reply to a read is right in a state since the read arrived (`readsAreCurrent`)': (
      { setting, received, state, samples },
      _replicas,
      sent,
    ) => {
      const packets = [...received, ...sent.flatMap(repliesIn)];
      const reads = samples.map(({ app, ...read }) => ({ ...read, states: [app] }));
      const { application } = setting;
      return (
        service.readsAreCurrent(packets, state, state.commands, reads, application) === undefined
      );
    },

    'only the replies to commands are exempt: requests of administrators that begin with `Members:`':
      ({ setting, received, state }) =>
        state.commands.every(
          (command) =>
            mayBeCommand(setting, command)
            && service.requestWasSent(command, received, state) === undefined,
        ),

    ...survival,

    // Otherwise replicas could all lose a write in the same way, if they sent no reply afterwards.
    "the latest state that replicas have reached has the specification's application state": ({
      setting,
      events,
      state,
    }) => {
      const reached = events.filter(({ type }) => type === 'executed').map((event) => event.state);
      return [{ operation: 0, app: setting.application.initial }, ...reached].some(
        (latest) =>
          identical(latest.app, state.app)
          && reached.every(({ operation }) => operation <= latest.operation),
      );
    },
  },
};
