import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { declaredKnobs, declaredProbes } from '../../../impl/framework/probes.ts';
import { PARAMETERS } from '../../../impl/rsl/parameters.ts';
import { withSlashes } from '../../../impl/support/slashes.ts';
import './limits.ts';
import { LIMIT_OPTIONS } from './serverOptions.ts';

const IMPL = fileURLToPath(new URL('../../../impl/', import.meta.url));
const SOURCES = readdirSync(IMPL, { recursive: true })
  .map(withSlashes)
  .filter((file) => /^[\w/]+\.ts$/.test(file))
  .map((file) => [file.slice(0, -3), readFileSync(IMPL + file, 'utf8')]);

const countOf = (pattern) => SOURCES.flatMap(([, text]) => text.match(pattern) ?? []).length;

test('campaigns know every limit and probe, each by a name of its own', () => {
  // Another test may have loaded the commands, which declare those of transfers.
  const inImpl = (declared) => declared.filter(({ scope }) => scope !== 'transfer');
  expect(inImpl(declaredKnobs())).toHaveLength(countOf(/new (?:Limit|Knob)\(/g));
  // `Limit` creates one more.
  expect(inImpl(declaredProbes())).toHaveLength(countOf(/new (?:Limit|Probe)\(/g) - 1);
});

test('the small values of a limit are below its standard value', () => {
  const wrong = declaredKnobs().filter(({ small, standard }) => Math.max(...small) >= standard);
  expect(wrong).toEqual([]);
});

test('no server sets a listener for probes', () => {
  const setters = SOURCES.filter(([, text]) => text.includes('setProbeListener'));
  expect(setters.map(([module]) => module)).toEqual(['framework/probes']);
});

/** The limits that no behaviour lowers, by reason. */
const NOT_LOWERED = {
  'part of a format': `
    network/wire/frame:MAX_PAYLOAD network/connection/handshake:MAX_KEY_BYTES network/wire/hello:MAX_HELLO network/wire/hello:MAX_HELLO_FRAME
    network/wire/hello:MAX_INCOMPLETE resp/shtKeyspace:MAX_KEY resp/words:MAX_TOKEN_BYTES rsl/batch:MAX_BATCH_SIZE
    rsl/batch:MAX_CLIENT_BYTES rsl/client/memberLinks:MAX_INITIAL_SEQNO rsl/messages:MAX_COMPATIBLE_VOTES
    storage/backup:MAX_HEADER_BYTES storage/folderSockets:MAX_SOCKET_PATH_BYTES storage/peerStores:MAX_ID_LENGTH
    storage/recovery:MAX_FIRST_LINE store/client/storeClient:MAX_LIST_LIMIT store/setup:MAX_TIME
    store/setup:MAX_IMPORTED_REVISION
    apps/messages:MAX_LIST_LENGTH store/machine/storeMessages:MAX_KEY_BYTES store/machine/storeMessages:MAX_VALUE_BYTES
    store/machine/storeMessages:MAX_REPLIES_BYTES sht/messages:MAX_STATUS_RANGES sht/messages:MAX_SAMPLES
    sht/messages:MAX_BATCH_REQUESTS sht/messages:MAX_END_POINT_BYTES sht/batchedRequests:MAX_ANSWER_BYTES
    apps/messages:MAX_ELEMENTS sht/client/client:MAX_KEY network/wire/messageLayout:MAX_LAYOUT_BYTES`,
  'rejects or disconnects a client, whose calls must succeed in a campaign': `
    network/connection/connection:MAX_HELLOS resp/certificate:MAX_FILE_BYTES
    resp/connectionCommands:MAX_NAME_LENGTH resp/glob:MAX_PATTERN_BYTES resp/glob:MAX_COMPARISONS
    resp/requestReader:MAX_LINE_BYTES resp/scripts:MAX_TRIES resp/serverCommands:MAX_PARAMETERS
    sht/client/requestQueue:MAX_HANG_UPS
    sht/client/administrator:MAX_POLL_ATTEMPTS sht/client/originalMoves:MAX_PROBED_KEYS`,
  'only invalid input reaches it': 'network/connection/handshakeQueue:MAX_BUFFERED_BYTES',
  'a guarantee ends there': `
    storage/manifest:MAX_STARTS store/client/storeWatch:MAX_TRACKED_REVISIONS`,
  'small already, or chosen by the scenario': `
    network/peers/failureDetector:MAX_QUIET_CHECKS network/peers/failureDetector:MAX_MISSED_HEARTBEATS
    network/peers/serverProcesses:MAX_SILENCES
    network/wire/frame:MAX_LOOP_COPY_BYTES resp/listing:MAX_COUNT resp/logins:MAX_RUNNING
    rsl/client/callMerging:MAX_LOST_REPLIES rsl/client/callMerging:MAX_SKIPPED_CALLS
    rsl/client/callMerging:MAX_OVERLAPPING_GROUPS
    rsl/client/leaderGuess:MAX_TIMEOUT_FACTOR rsl/client/leaderGuess:MAX_DOUBLINGS rsl/proposer:MAX_EMPTY_POLLS
    rsl/election:MAX_EPOCHS_UNDER_LOAD rsl/forwarding:MAX_DOUBLINGS
    rsl/retry:MAX_DOUBLINGS rsl/retry:MAX_MISSED_HEARTBEATS store/client/storeWatch:MAX_UNANSWERED_POLLS window=
    sht/client/arrange:MAX_COMMANDS_PER_ROUND`,
  'only makes a counter wrap': 'storage/blockingCalls:MAX_ID',
  'needs more names than a world has': 'network/addresses/sharedLookups:MAX_NAMES',
  'needs more clients than a world has': 'network/connection/handshakeQueue:MAX_BURST',
  'needs more overdue keys than a scenario has': 'store/deadlineHold:MAX_KEYS_BYTES',
  'needs a slow link': `
    network/flow/connectionFlow:MAX_SIGNAL_BACKLOG_BYTES network/flow/sendWindow:MAX_WINDOW_BYTES
    network/flow/socketWriter:MAX_SLICE_BYTES sht/moving:MAX_BYTES_IN_FLIGHT sht/host:LONG_ANSWER_BYTES`,
  'shortens a text or a sample': `
    resp/replies:MAX_ECHOED_BYTES rsl/client/memberLinks:MAX_SAMPLES storage/backup:MAX_ERROR_LENGTH`,
};

test('each limit is small in some behaviours, or NOT_LOWERED says why not', () => {
  const constants = SOURCES.filter(([module]) =>
    /^(?:apps|storage|rsl|sht|network|store|resp)\//.test(module),
  ).flatMap(([module, text]) =>
    [...text.matchAll(/const (MAX_\w+|LONG_\w*BYTES|\w+_THRESHOLD)(?<!_MS) = (?!new )/g)].map(
      ([, name]) => `${module}:${name}`,
    ),
  );
  const options = Object.values(PARAMETERS).flatMap(({ name, takes }) =>
    name && takes !== 'ms' ? `${name.toLowerCase()}=` : [],
  );
  const known = [
    ...Object.values(NOT_LOWERED).flatMap((names) => names.trim().split(/\s+/)),
    ...LIMIT_OPTIONS.map(({ option }) => option),
  ];
  expect([...constants, ...options].filter((name) => !known.includes(name))).toEqual([]);
});
