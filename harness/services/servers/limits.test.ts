import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PARAMETERS } from '../../../impl/rsl/parameters.ts';
import { LIMITS } from './limits.ts';
import { SERVER_EDITS } from './serverEdits.ts';

const pathOf = (file: string): URL => new URL(`../../../${file}`, import.meta.url);

test('each edit finds its code; if not, update its row in limits.ts or instrumentation.ts', () => {
  const stale = SERVER_EDITS.filter(
    ({ file, pattern }) => !new RegExp(pattern).test(readFileSync(pathOf(`dist${file}`), 'utf8')),
  );
  expect(stale).toEqual([]);
});

/** The limits that no behaviour lowers, by reason. */
const NOT_LOWERED = {
  'part of a format': `
    network/frame:MAX_PAYLOAD network/handshake:MAX_KEY_BYTES network/hello:MAX_HELLO network/hello:MAX_HELLO_FRAME
    network/hello:MAX_INCOMPLETE resp/shtKeyspace:MAX_KEY resp/words:MAX_TOKEN_BYTES rsl/batch:MAX_BATCH_SIZE
    rsl/batch:MAX_CLIENT_BYTES rsl/client/memberLinks:MAX_INITIAL_SEQNO rsl/messages:MAX_COMPATIBLE_VOTES
    storage/backup:MAX_HEADER_BYTES storage/folderLock:MAX_SOCKET_PATH_BYTES storage/peerStores:MAX_ID_LENGTH
    storage/recovery:MAX_FIRST_LINE store/client/storeClient:MAX_LIST_LIMIT store/setup:MAX_TIME`,
  'rejects or disconnects a client, whose calls must succeed in a campaign': `
    network/connection:MAX_HELLOS resp/certificate:MAX_FILE_BYTES
    resp/connectionCommands:MAX_NAME_LENGTH resp/glob:MAX_PATTERN_BYTES resp/glob:MAX_COMPARISONS
    resp/requestReader:MAX_LINE_BYTES resp/scripts:MAX_TRIES resp/serverCommands:MAX_PARAMETERS`,
  'a guarantee ends there': `
    storage/durableStore:MAX_STARTS store/client/storeWatch:MAX_TRACKED_REVISIONS cachedreplies=`,
  'small already, or chosen by the scenario': `
    network/failureDetector:MAX_QUIET_CHECKS network/failureDetector:MAX_MISSED_HEARTBEATS
    network/frame:MAX_LOOP_COPY_BYTES resp/listing:MAX_COUNT resp/logins:MAX_RUNNING resp/storeConnection:MAX_TRIES
    rsl/client/leaderGuess:MAX_TIMEOUT_FACTOR rsl/client/leaderGuess:MAX_DOUBLINGS rsl/proposer:MAX_EMPTY_POLLS
    rsl/election:MAX_EPOCHS_UNDER_LOAD rsl/forwarding:MAX_DOUBLINGS
    rsl/retry:MAX_DOUBLINGS rsl/retry:MAX_MISSED_HEARTBEATS store/client/storeWatch:MAX_UNANSWERED_POLLS window=`,
  'needs a slow link': `
    network/inboxes:LONG_BYTES network/socketWriter:MAX_SLICE_BYTES`,
  'shortens a text or a sample': `
    resp/replies:MAX_ECHOED_BYTES rsl/client/memberLinks:MAX_SAMPLES storage/backup:MAX_ERROR_LENGTH`,
};

test('each limit is small in some behaviours, or NOT_LOWERED says why not', () => {
  const constants = ['storage', 'rsl', 'network', 'store', 'resp']
    .flatMap((folder) =>
      readdirSync(pathOf(`impl/${folder}`), { recursive: true }).map((file) => `${folder}/${file}`),
    )
    .filter((file) => /^[\w/]+\.ts$/.test(file))
    .flatMap((file) =>
      [
        ...readFileSync(pathOf(`impl/${file}`), 'utf8').matchAll(
          /const (MAX_\w+|LONG_\w*BYTES|\w+_THRESHOLD)(?<!_MS) =/g,
        ),
      ].map(([, name]) => `${file.slice(0, -3)}:${name}`),
    );
  const options = Object.values(PARAMETERS).flatMap(({ name, takes }) =>
    name && takes !== 'ms' ? `${name.toLowerCase()}=` : [],
  );
  const known = [
    ...Object.values(NOT_LOWERED).flatMap((names) => names.split(/\s+/)),
    ...Object.values(LIMITS).flatMap(({ module, declaredIn = module, constant }) => [
      constant,
      `${declaredIn}:${constant}`,
    ]),
  ];
  expect([...constants, ...options].filter((name) => !known.includes(name))).toEqual([]);
});
