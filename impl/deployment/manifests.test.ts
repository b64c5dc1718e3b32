import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';

const read = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8');

const resource = (kind: string) =>
  parseAllDocuments(read('kubernetes.yaml'))
    .map((document) => document.toJS())
    .find((each) => each.kind === kind);

/** How long CoreDNS caches an address in a default cluster, and how long an attempt at a dead address may take. */
const DNS_CACHE_SECONDS = 30;
const HANDSHAKE_SECONDS = 10;

test.each(['kubernetes.yaml', 'compose.yaml', 'ironfleet.service'])(
  'the instructions of %s create an administrator',
  (name) => expect(read(name)).toMatch(/create-certs .* admins=1 /),
);

test('pods start and resolve although none is ready', () => {
  expect(resource('Service').spec.publishNotReadyAddresses).toBe(true);
  expect(resource('StatefulSet').spec.podManagementPolicy).toBe('Parallel');
});

test('a pod is ready only after DNS caches have dropped its former address', () => {
  const [{ readinessProbe }] = resource('StatefulSet').spec.template.spec.containers;
  expect(readinessProbe.initialDelaySeconds).toBeGreaterThan(DNS_CACHE_SECONDS + HANDSHAKE_SECONDS);
});
