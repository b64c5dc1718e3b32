import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { projectWith } from '../../dev/testing/programs.ts';
import type { Database } from './definitions.ts';
import { checkPlatform } from './platform.ts';
import { migrationsIn, upSection } from './preparation/migrationFiles.ts';
import { settingsOf } from './prepare.ts';

test('settings are converted to the syntax of the server', () => {
  expect(settingsOf({ kind: 'postgres', settings: { TimeZone: 'CET', fsync: false } })).toEqual({
    timezone: 'CET',
    fsync: 'off',
  });
  expect(
    settingsOf({ kind: 'redis', settings: { appendonly: true, 'min-replicas-to-write': 1 } }),
  ).toEqual({ appendonly: 'yes', 'min-replicas-to-write': '1' });
  expect(settingsOf({ kind: 'mariadb', settings: { 'log-bin': 'binlog' } })).toEqual({
    log_bin: 'binlog',
  });
});

test.each<[Database['kind'], string, string, string]>([
  ['postgres', 'Data_Directory', 'data', 'private folder'],
  ['postgres', 'archive-command', 'true', 'runs a command'],
  ['postgres', 'primary_conninfo', '', '`replicaOf`'],
  ['postgres', 'port=1 x', '', 'not the name of a setting'],
  ['redis', 'unixsocket', 'a', 'where the server listens'],
  ['redis', 'cluster-enabled', 'yes', 'clusters are not simulated'],
  ['redis', 'maxmemory', '1mb --dir a', 'contains another setting'],
  ['mariadb', 'loose-datadir', 'a', 'private folder'],
  ['mariadb', 'general_log_file', '/log', 'relative path'],
  ['mariadb', 'log_bin', 'a/../../b', 'relative path'],
])('%s rejects the setting %s', (kind, name, value, reason) => {
  expect(() => settingsOf({ kind, settings: { [name]: value } })).toThrow(reason);
});

test.each([
  ['darwin', 'arm64', false, 'macOS'],
  ['linux', 'arm', true, 'Linux on arm'],
  ['linux', 'arm64', false, 'Linux without glibc'],
  ['linux', 'x64', false, 'Linux without glibc'],
])('%s on %s is rejected, and the error suggests a Dockerfile', (platform, arch, glibc, system) => {
  expect(() => checkPlatform('db', { platform, arch, hasGlibc: () => glibc })).toThrow(
    new RegExp(`this is ${system}\\..*\\n  FROM node:26-bookworm\\n  RUN apt-get`),
  );
});

test.each(['x64', 'arm64'])('Linux on %s with glibc is accepted', (arch) => {
  expect(() =>
    checkPlatform('db', { platform: 'linux', arch, hasGlibc: () => true }),
  ).not.toThrow();
});

test('migrations run in order, and down migrations are skipped', () => {
  const expected = [
    '2_drill_down.sql',
    '3-a-up.sql',
    '10_b.up.sql',
    '20240101120000_c/migration.sql',
    '20240601_d/up.sql',
  ];
  const skipped = ['3-a-down.sql', '10_b.down.sql', '20240601_d/down.sql', 'U1__e.sql', 'notes.md'];
  const folder = projectWith(
    Object.fromEntries([...expected, ...skipped].map((name) => [`sql/${name}`, ''])),
  );
  expect(
    migrationsIn(`${folder}/sql`, ['.sql']).map((path) =>
      withSlashes(relative(`${folder}/sql`, path)),
    ),
  ).toEqual(expected);
});

test('the down section of a migration is removed', () => {
  expect(upSection(Buffer.from('-- migrate:up\né;\n-- migrate:down\nb;'))?.toString()).toBe(
    '-- migrate:up\né;\n',
  );
  expect(upSection(Buffer.from('-- down the list\na;'))).toBeUndefined();
});
