import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { rslProof } from '../../rsl/proof/proof.ts';
import { shtProof } from '../../sht/proof/proof.ts';

const TABLES = [
  'rules',
  'lemmas',
  'invariants',
  'corollaries',
  'hostInvariants',
  'packetInvariants',
  'steps',
  'theorems',
] as const;

/** A quoted key of several words, whose value is a function. */
const CONDITION = /^ +(['"])(.+ .+)\1:\s+(?:\(|[a-z]\w*[,(])/gm;

function sentencesInSources(service: string): readonly string[] {
  const folder = new URL(`../../${service}/proof/`, import.meta.url);
  return readdirSync(folder)
    .filter((file) => !file.endsWith('.test.ts'))
    .flatMap((file) => [...readFileSync(new URL(file, folder), 'utf8').matchAll(CONDITION)])
    .map(([, , sentence = '']) => sentence);
}

const isSame = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a[0] === b[0] && a[1] === b[1];

// Tables are merged by spreading, which would silently drop one of two conditions with the same sentence.
test.each([
  ['rsl', rslProof(true)],
  ['sht', shtProof],
])('the tables of the proof of %s have every condition of its modules', (service, proof) => {
  const tables = [...TABLES.map((table) => proof[table]), proof.abstraction.ghost?.invariants];
  const postconditions = Object.values(proof.contracts).map(({ ensures }) => ensures);
  const entries = [...tables, ...postconditions].flatMap((table) =>
    Object.entries<unknown>(table ?? {}),
  );
  // One condition may be in two tables.
  const merged = entries
    .filter((entry, index) => entries.findIndex((other) => isSame(entry, other)) === index)
    .map(([sentence]) => sentence);
  expect(merged.toSorted()).toEqual(sentencesInSources(service).toSorted());
});
