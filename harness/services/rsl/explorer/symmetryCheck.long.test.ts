// @module-tag deep
import { describe, expect, test } from 'vitest';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { NO_SYMMETRY } from '../../../explorer/hosts/symmetry.ts';
import { NOW, sizeOf } from './instance.ts';
import { refinementOf, rslModel } from './model.ts';
import { type OmittedActions, PARTS, partOf, type RslPart } from './parts.ts';
import { SetupRun } from './setupRun.ts';
import { hasCompleteLog, symmetryOf } from './symmetryCheck.ts';

const partNamed = (name: string): RslPart => partOf(name) as RslPart;

/** Adds an omitted action back to a part. */
const withAction = (part: RslPart, action: string): RslPart => ({
  ...part,
  without: part.without.map(
    (omission): OmittedActions => ({
      ...omission,
      actions: omission.actions.filter((other) => other !== action),
    }),
  ),
});

describe('symmetryOf', () => {
  test('accepts every part in its initial state', () => {
    for (const part of PARTS) {
      for (const size of part.sizes) {
        const initial = part.begin(new SetupRun(refinementOf(part, size), NOW), size);
        expect(symmetryOf(part, size, initial).size).toBe(symmetryOf(part, size).size);
      }
    }
  });

  test.each([
    'sendHeartbeat',
    'noteProgress',
    'repeat1a',
    'repeat2a',
    'requestVotes',
    'requestSnapshot',
  ])('rejects acceptor symmetry with %s', (action) => {
    for (const part of PARTS.filter(({ alike }) => alike === 'acceptors')) {
      expect(() => symmetryOf(withAction(part, action), part.sizes[0])).toThrow(action);
    }
  });

  test('rejects acceptor symmetry if only some acceptors vote', () => {
    const part = partNamed('log');
    const omission: OmittedActions = {
      actions: ['vote'],
      because: 'of this test',
      except: () => [0],
    };
    const asymmetric = { ...part, without: [...part.without, omission] };
    expect(() => symmetryOf(asymmetric, sizeOf(3, 2, 2))).toThrow('only some acceptors may vote');
  });

  test('rejects acceptor symmetry if a replica stops or restarts', () => {
    const part = partNamed('agreement');
    expect(() => symmetryOf(part, sizeOf(3, 1, 2, 1))).toThrow('restarts');
    expect(() => symmetryOf({ ...part, stopped: [0] }, sizeOf(3, 1, 2))).toThrow('has stopped');
  });

  test('rejects acceptor symmetry if logs are truncated', () => {
    const part: RslPart = { ...partNamed('log'), parameters: { maxLogLength: 1 } };
    expect(() => symmetryOf(part, sizeOf(3, 2, 2))).toThrow('shorter than the operations');
    const { begin, parameters = {} } = partNamed('catch-up');
    const late: RslPart = { ...partNamed('log'), parameters: { ...parameters, maxLogLength: 2 } };
    const initial = begin(new SetupRun(refinementOf(late, sizeOf(3, 2, 1)), NOW), sizeOf(3, 2, 1));
    expect(symmetryOf(late, sizeOf(3, 2, 1)).size).toBe(6);
    expect(symmetryOf(late, sizeOf(3, 2, 1), initial)).toBe(NO_SYMMETRY);
  });

  test('rejects replica symmetry if a replica may lead', () => {
    const part = withAction(partNamed('election'), 'startPhase1');
    expect(() => symmetryOf(part, sizeOf(3, 1, 2))).toThrow('may lead');
  });

  test.each([
    ['agreement', sizeOf(2, 1, 2)],
    ['log', sizeOf(2, 2, 2)],
    ['execution', sizeOf(2, 2, 2)],
  ])('is right that no log is ever truncated in part %s', (name, size) => {
    const part = partNamed(name);
    const correct = refinementOf(part, size);
    const refinement = {
      ...correct,
      systemInvariants: {
        X1: ({ states }: { readonly states: readonly Replica[] }) =>
          states.every(({ acceptor }) => hasCompleteLog(acceptor))
            ? undefined
            : { failed: 'no log is truncated' },
      },
    };
    const result = explore(rslModel(part, size, { refinement }));
    expect(result.counterexample).toBeUndefined();
    expect(result.complete).toBe(true);
  });
});
