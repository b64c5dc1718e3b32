/** # The private server that `prepare` runs against */
import { argumentsOf } from '../commandLine.ts';
import { Child, type Invocation, ownSeconds, refusal, timeout } from './child.ts';
import type { Engine, Site } from './engine.ts';

/** Starts the server with the user's settings, runs `work`, and shuts the server down cleanly. */
export async function withServer(
  engine: Engine,
  site: Site,
  options: Pick<Invocation, 'cwd' | 'env' | 'owner'>,
  work: () => Promise<void>,
): Promise<void> {
  const { job, installation } = site;
  const { file, product, version } = installation;
  const args = argumentsOf(job.kind, job.settings, engine.settings(site));
  let onReady = (_: undefined): void => {};
  const ready = new Promise<undefined>((resolve) => {
    onReady = resolve;
  });
  const onLine = (line: string): void => {
    if (engine.ready.test(line)) onReady(undefined);
  };
  const server = new Child({ ...options, file, args, onLine });
  const died = server.ended.then((failure = 'exited') => failure);
  const check = (failure: string | undefined, when: string): void => {
    if (failure !== undefined)
      throw refusal(`${product} ${version} ${failure} ${when}. Its log:`, server.lines);
  };
  check(await Promise.race([ready, died, timeout(ownSeconds())]), 'at its start; check `settings`');
  check(await Promise.race([work().then(() => undefined), died]), 'during `prepare`');
  server.kill(engine.stopSignal);
  check(await Promise.race([server.ended, timeout(ownSeconds())]), 'at its shutdown');
}
