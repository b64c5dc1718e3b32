/** # Small backends for tests of `requests`, and campaigns of them in this thread */
import { join } from 'node:path';
import { runBatch } from '../../campaign/batch.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import { formatGaps, formatLimits, gapsIn } from '../../campaign/coverage/gaps.ts';
import { Deployment } from '../../programs/deployment.ts';
import { campaignOf } from '../../programs/programs.ts';
import type { FaultKind } from '../../programs/scenario.ts';
import { projectWith } from './programs.ts';

/** `routes` is the source of an object of handlers by path. Each returns a status, a body and headers. */
export const serverWith = (routes: string): string => `import http from 'node:http';
  const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
  const post = (url, headers) => new Promise((done, fail) =>
    http.request(url, { method: 'POST', agent: false, headers }, (response) => done(response.resume().statusCode)).on('error', fail).end());
  const routes = ${routes};
  http.createServer(async (request, response) => {
    const handle = async () => (await routes[request.url.split('?')[0]]?.(request)) ?? [404];
    const [status, body = {}, headers] = await handle().catch((error) => [500, error.message]);
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
  }).listen(80);`;

/** `parts` is the source of the description's `programs`, `requests` and so on. */
export const backendWith = (files: Readonly<Record<string, string>>, parts: string): string =>
  projectWith({
    ...files,
    'parts.js': `export default { name: 'mine', ${parts} };`,
    'system.js': `import { definePrograms } from 'ironfleet/harness';
      import parts from './parts.js';
      export default definePrograms(parts);`,
  });

export async function deploymentIn(folder: string): Promise<Deployment> {
  const { default: description } = await import(join(folder, 'parts.js'));
  return new Deployment(description, join(folder, 'system.js'));
}

/** Returns the counterexample, or else `green` or `not green` with the gaps and the notes. */
export async function verdictIn(folder: string, runs: number, faults?: FaultKind): Promise<string> {
  const campaign = campaignOf(await deploymentIn(folder));
  const options = faults === undefined ? {} : { settings: { faults } };
  const { tally, failure } = runBatch(campaign, { options, seed: 1, runs });
  if (failure !== undefined) return `refused: ${explainFailure(campaign, failure).text}`;
  const gaps = gapsIn(tally.exercised);
  const verdict = gaps.length > 0 ? 'not green' : 'green';
  return [`${verdict}: ${formatGaps(gaps)}`, ...formatLimits(tally.exercised)].join('\n');
}

/** Returns the first line that a verdict offers for `requests`, such as `ignore: ['db.log']`. */
export const offerIn = (verdict: string): string | undefined =>
  /add to `requests`: (.*?\])(?:$|\))/m.exec(verdict)?.[1];
