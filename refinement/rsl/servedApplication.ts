/**
 * # The application that replicas serve
 *
 * A service must not return a reply above `MAX_REPLY_BYTES`. If it does, replicas send the reply's length. IronFleet's
 * wire format has no such message, so compatible replicas send an empty reply instead. They thus replicate a slightly
 * different application. The protocol and its proof hold for any application, including that one.
 */
import { type Application, MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { Parameters } from '../../spec/rsl/parameters.ts';

export function servedApplication(
  application: Application,
  { compatible }: Parameters,
): Application {
  if (!compatible) return application;
  return withHandler(application, (state, request) => {
    const result = application.handle(state, request);
    return result.reply.length > MAX_REPLY_BYTES ? { state: result.state, reply: '' } : result;
  });
}

/** The result has no `limitedTo`. */
export function withHandler(application: Application, handle: Application['handle']): Application {
  // A user's application may be an instance of a class, whose methods a spread would lose.
  const { name, initial, reads, minCachedReplies, decodeRequest, decodeReply } = application;
  return {
    name,
    initial,
    handle,
    serialize: (state) => application.serialize(state),
    deserialize: (bytes) => application.deserialize(bytes),
    ...(reads && { reads: reads.bind(application) }),
    ...(minCachedReplies && { minCachedReplies: minCachedReplies.bind(application) }),
    ...(decodeRequest && { decodeRequest: decodeRequest.bind(application) }),
    ...(decodeReply && { decodeReply: decodeReply.bind(application) }),
  };
}
