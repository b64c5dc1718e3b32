import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { HOST_NAMES, RunningShtHosts } from '../../harness/dev/testing/sht/runningShtHosts.ts';
import { VirtualTimers } from '../../harness/simulator/clients/virtualTimers.ts';
import { ShtClient } from '../sht/client/client.ts';
import { ShtKeyspace } from './shtKeyspace.ts';

test('concurrent commands are batched into one message to the host', () => {
  const timers = new VirtualTimers();
  const hosts = new RunningShtHosts(timers);
  const keys = new ShtKeyspace(ShtClient.over(HOST_NAMES, hosts.network('01'), timers));
  timers.pass(30);
  const [writer, reader] = [keys.connect(), keys.connect()];
  // The first write confirms the owner, with a status request.
  writer.execute({ type: 'set', key: '0', value: '' }, () => {});
  timers.pass(50);
  hosts.sent.length = 0;
  const replies: unknown[] = [];
  const record = (reply: unknown): unknown => replies.push(reply);
  for (let key = 0; key < 50; key++) {
    writer.execute({ type: 'set', key: `${key}`, value: `${key}` }, record);
    reader.execute({ type: 'get', key: `${key + 50}` }, record);
  }
  timers.pass(30);
  expect(hosts.sent).toMatchObject([{ message: { type: 'ask', seqno: 3 } }]);
  expect(hosts.seqnosSent).toHaveLength(100);
  expect(replies).toHaveLength(100);
  expect(new Set(replies.map((reply) => (reply as { type: string }).type))).toEqual(
    new Set(['stored', 'notFound']),
  );
});

test('requests for one key take effect in order, and only numeric keys are accepted', async () => {
  const timers = new VirtualTimers();
  const hosts = new RunningShtHosts(timers);
  const keys = new ShtKeyspace(ShtClient.over(HOST_NAMES, hosts.network('01'), timers));
  const connection = keys.connect();
  const execute = async (types, key = `${2n ** 64n - 1n}`) => {
    const replies = [];
    for (const type of types.split(' '))
      connection.execute({ type, key, value: Buffer.from('ab') }, (reply) =>
        replies.push(Object.values(reply).join('=')),
      );
    for (let step = 0; step < 12; step++) await turn(timers.pass(30));
    return replies.join(' ');
  };
  expect(await execute('delete set length delete get set')).toBe(
    'notDeleted stored number=2 deleted notFound stored',
  );
  expect(await execute('get')).toBe('found=ab');
  expect(await execute('append')).toContain('can only get, set and delete');
  for (const key of ['a', '01', `${2n ** 64n}`])
    expect(await execute('get', key)).toContain('whole numbers');
  keys.close();
  expect(await execute('get')).toContain('stopping: the request was not executed');
});

test('of two connections that delete a key at the same time, only one has deleted it', async () => {
  const timers = new VirtualTimers();
  const hosts = new RunningShtHosts(timers);
  const [first, second] = ['01', '02'].map((name) =>
    new ShtKeyspace(ShtClient.over(HOST_NAMES, hosts.network(name), timers)).connect(),
  );
  const settle = async () => {
    for (let step = 0; step < 12; step++) await turn(timers.pass(30));
  };
  first.execute({ type: 'set', key: '1', value: '' }, () => {});
  await settle();
  const replies = [];
  for (const connection of [first, second])
    connection.execute({ type: 'delete', key: '1' }, ({ type }) => replies.push(type));
  await settle();
  expect(replies.sort()).toEqual(['deleted', 'notDeleted']);
});
