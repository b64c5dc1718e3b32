import { scryptSync } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { StoreService } from './machine/store.ts';
import { StoreUsers } from './users.ts';

async function withUser() {
  const store = Object.assign(StoreService.initialize(), { version: LATEST_VERSION });
  const submit = vi.fn(async (request) => store.handleRequest(request));
  const users = new StoreUsers({ submit }, { timeout: 7 });
  await users.add('é', 'key');
  return { store, users, submit };
}

test('rights are listed until they are revoked, and failures have a reason', async () => {
  const { users, submit } = await withUser();
  await users.grant('é', 'ü/', 'read');
  const rights = [{ prefix: Buffer.from('ü/'), access: 'read' }];
  expect(await users.list()).toEqual([{ name: 'é', key: 'key', hasPassword: false, rights }]);
  expect([await users.revoke('é', 'ü/'), await users.revoke('é', 'ü/')]).toEqual([true, false]);
  await expect(users.add('other', 'key')).rejects.toThrow('has this name or this key');
  await users.remove('é');
  await expect(users.remove('é')).rejects.toThrow('no such user');
  expect(submit).toHaveBeenLastCalledWith(expect.anything(), {
    timeout: 7,
    merging: { merger: expect.anything() },
  });
});

test('a login needs the name and the current password, whose hash keeps its stored format', async () => {
  const { store, users } = await withUser();
  await users.setPassword('é', 'secret');
  const [, salt, hash] = store.users.byKey.get('key').password.split(':');
  expect([salt.length, hash]).toEqual([32, scryptSync('secret', salt, 32).toString('hex')]);
  expect(await users.login('é', '\ufeffsecret')).toBe('key');
  expect(await users.login('é', 'wrong')).toBeUndefined();
  expect(await users.login('', 'secret')).toBeUndefined();
  await users.setPassword('é', undefined);
  expect(await users.login('é', '')).toBeUndefined();
});
