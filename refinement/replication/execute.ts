/**
 * # Running the replicated service
 *
 * The specification only checks steps; it does not compute them. This computes the step in which a batch of requests
 * takes effect, for checkers and tests that need the next state.
 */
import type { Application } from '../../spec/apps/application.ts';
import type { Request, State } from '../../spec/replication/service.ts';

/** The state after a batch. `next` allows this step unless a request is too long. */
export function execute(s: State, batch: Iterable<Request>, application: Application): State {
  let { app, executed } = s;
  for (const { client, seqno, request } of batch) {
    const result = application.handle(app, request);
    app = result.state;
    executed = executed.append({ client, seqno, request, reply: result.reply });
  }
  return { servers: s.servers, app, executed };
}
