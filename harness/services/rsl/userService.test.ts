import { fail } from 'node:assert';
import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import type { Service } from '../../../impl/apps/service.ts';
import { DEFAULT } from '../../../impl/rsl/parameters.ts';
import { withUndo } from '../../../impl/server/undoingService.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import { CallHistory } from '../../../refinement/framework/linearizability.ts';
import { application } from '../../../spec/apps/application.ts';
import { UNDO_SWITCH } from '../../../spec/apps/undoSwitch.ts';
import { endPoint, RecordedReplicas } from '../../dev/testing/hosts/recordedHosts.ts';
import { withDirectory } from '../../dev/testing/hosts/traces.ts';
import { type JsonOptions, jsonService } from '../../dev/testing/jsonService.ts';
import { checkTracesOf } from '../../traces/checkTraces.ts';
import { RULES } from '../apps/userClass/rules.ts';
import { userService } from './userService.ts';

/** Replies with all requests so far, concatenated. */
class Diary implements Service {
  static readonly serviceName = 'Diary';
  #text = '';

  static initialize(): Diary {
    return new Diary();
  }

  static deserialize(state: Uint8Array): Diary {
    const diary = new Diary();
    diary.#text = toBytes(state);
    return diary;
  }

  serialize(): Uint8Array {
    return ofBytes(this.#text);
  }

  handleRequest(request: Uint8Array): Uint8Array {
    this.#text += toBytes(request);
    return ofBytes(this.#text);
  }
}

const forgetful = application<string>({
  name: 'Diary',
  initial: '',
  handle: (_, request) => ({ state: request, reply: request }),
  serialize: (state) => state,
  deserialize: (bytes) => bytes,
});

test('traces are checked against the given application, or else the class itself', () => {
  withDirectory((directory) => {
    const replicas = new RecordedReplicas(directory, Diary, DEFAULT);
    for (let seqno = 1; seqno <= 5; seqno++) {
      replicas.request(endPoint('1'), seqno, ofBytes(`${seqno}`));
      replicas.advance(40);
    }
    replicas.close();
    const check = (system = userService(Diary)) =>
      checkTracesOf(system.traces ?? {}, replicas.paths);
    expect(check()).toMatchObject({ violation: undefined, specSteps: 5 });
    expect(check(userService(Diary, forgetful)).violation?.cause).toMatchObject({ boundary: 'B6' });
  });
});

test('in a trace, a failed call keeps its changes only before the switch', () => {
  const handle = (state, request) => {
    state.items.push(request);
    return request === 'fail' ? fail() : state.items;
  };
  const verdictOf = (service, ...requests) =>
    withDirectory((directory) => {
      const replicas = new RecordedReplicas(directory, service, DEFAULT);
      for (const replica of replicas.hosts) replica.observer.requestFailed = () => {};
      for (const [seqno, request] of requests.entries()) {
        replicas.request(endPoint('1'), seqno, ofBytes(request));
        replicas.advance(40);
      }
      replicas.close();
      return checkTracesOf(userService(jsonService({ handle })).traces ?? {}, replicas.paths);
    });
  const undoing = withUndo(jsonService({ handle }));
  expect(verdictOf(undoing, '"fail"', UNDO_SWITCH, '"fail"', '"add"')).toMatchObject({
    violation: undefined,
    specSteps: 4,
  });
  const keeping = {
    ...undoing,
    initialize() {
      const app = jsonService({ handle }).initialize();
      const handleRequest = (request) =>
        toBytes(request) === UNDO_SWITCH ? ofBytes('') : app.handleRequest(request);
      return { serialize: () => app.serialize(), handleRequest };
    },
  };
  expect(verdictOf(keeping, UNDO_SWITCH, '"fail"', '"add"').violation).toBeDefined();
});

const throwAfterRestart: JsonOptions['handle'] = (state) => state.items.push('a');

test.each<[string, JsonOptions, RegExp]>([
  ['a random reply', { handle: () => randomUUID() }, /randomUUID.*userService\.test\.ts:\d+/s],
  ['a random state', { handle: (state) => state.items.push(randomUUID()) }, /randomUUID/],
  ['a missing field', { handle: (state) => ++state.count, save: () => ({}) }, /expected +"1"/],
  ['a throw', { handle: throwAfterRestart, save: () => ({ items: null }) }, /TypeError/],
])('the trace check blames the service for %s', (_, options, detail) => {
  withDirectory((directory) => {
    const service = jsonService(options);
    const replicas = new RecordedReplicas(directory, service, DEFAULT);
    for (let seqno = 1; seqno <= 3; seqno++) {
      replicas.request(endPoint('1'), seqno, ofBytes('"add"'));
      replicas.advance(40);
    }
    replicas.close();
    const { violation } = checkTracesOf(userService(service).traces ?? {}, replicas.paths);
    expect(violation?.cause).toMatchObject({ boundary: 'B6', clause: RULES.trace.clause });
    expect(violation?.cause.message).toMatch(detail);
  });
});

/** Checks a history of two concurrent calls followed by a third, with these replies. */
const verdictFor = (...replies: readonly string[]): string => {
  const model = userService(Diary).histories?.['Diary']?.();
  if (model === undefined) throw new Error('no histories');
  const history = new CallHistory(model);
  for (const [index, reply] of replies.entries()) {
    const invoked = index < 2 ? 0 : 20;
    const call = {
      client: `${index}`,
      invoked,
      completed: invoked + 10,
      request: 'abc'[index] ?? '',
    };
    history.add({ ...call, reply });
  }
  return history.check({}).verdict;
};

test.each([
  ['linearizable', ['a', 'ab', 'abc']],
  ['linearizable', ['ba', 'b', 'bac']],
  ['refused', ['a', 'b', 'abc']],
  ['refused', ['a', 'ab', 'bac']],
])('a history of its clients is %s: %j', (verdict, replies) => {
  expect(verdictFor(...replies)).toBe(verdict);
});
