/**
 * # Handshakes
 *
 * A handshake identifies the two ends of a new connection. Over TLS both present a certificate, whose public key is
 * their identity. The dialled server must have the key and name listed in the service file. The dialling side is either
 * a server of the service, under its own name, or an anonymous client. Without TLS, the dialling side sends its public
 * key as the first frame, unauthenticated.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet. Unlike there, handshakes run concurrently, each has a timeout, and
 * keys other than RSA and Ed25519 are rejected.
 */
import { constants, getFips, type X509Certificate } from 'node:crypto';
import { connect as connectTcp, isIP, type OnReadOpts, type Socket } from 'node:net';
import {
  connect as connectTls,
  createSecureContext,
  type SecureContextOptions,
  TLSSocket,
} from 'node:tls';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Credentials } from '../../identity/certificate.ts';
import {
  describe,
  endPointOf,
  type ServerIdentity,
  type ServiceIdentity,
  tlsKeyOptions,
} from '../../identity/identity.ts';
import { encodePublicKey } from '../../identity/keyKinds.ts';
import { UsageError } from '../../support/usageError.ts';
import { socketLookup } from '../addresses/sharedLookups.ts';
import type { PeerRejectionReason, TransportLimits } from '../transportLimits.ts';
import { encodeFrame, FrameReader } from '../wire/frame.ts';
import { queueHandshake } from './handshakeQueue.ts';
import { type HandshakeListener, PendingConnection } from './pendingConnection.ts';

/** An attempt to connect to a server. */
export type Attempt = Pick<PendingConnection, 'fail' | 'isConnected'>;

/** Opens connections, with or without TLS. */
export interface Handshake {
  dial(server: ServerIdentity, listener: HandshakeListener): Attempt;
  accept(socket: Socket, listener: HandshakeListener): PendingConnection;
}

/** Why a peer is rejected. */
export interface HandshakeRejection {
  readonly reason: PeerRejectionReason;
  readonly detail: string;
}

/** The longest public key that a peer may send without TLS, in bytes: the original's limit. */
const MAX_KEY_BYTES = 0xfffff;

/** Idle time before TCP keep-alive probes start. */
const KEEP_ALIVE_MS = 10_000;

/**
 * Timeout for each address of a server before the next is tried. Many names have both an IPv6 and an IPv4 address.
 * Node's default of 250 ms is too short for a distant server, or if the first packet is lost.
 */
const ADDRESS_TIMEOUT_MS = 3000;

/**
 * Creates the handshake that the service is configured for. Peers in `servers` must connect under their own names; the
 * map may change. Throws a {@link UsageError} if the key cannot be used.
 */
export const createHandshake = (
  { useSsl }: Pick<ServiceIdentity, 'useSsl'>,
  me: Credentials,
  limits: TransportLimits,
  servers: ReadonlyMap<EndPoint, ServerIdentity> = new Map(),
): Handshake => (useSsl ? tlsHandshake(servers, me, limits) : plainHandshake(me, limits));

function tlsHandshake(
  servers: ReadonlyMap<EndPoint, ServerIdentity>,
  me: Credentials,
  limits: TransportLimits,
): Handshake {
  const secureContext = secureContextOf(me);
  return {
    dial(server, listener) {
      const reader = newServerReader();
      const socket = connectWithSharedReads(reader, (reads) =>
        connectTls({
          ...connectOptions(server),
          ...reads,
          lookup: socketLookup({ acceptsStale: true }),
          secureContext,
          rejectUnauthorized: false, // Certificates are self-signed, and verified below.
          ...(isIP(server.friendlyName) === 0 && { servername: server.friendlyName }),
        }),
      );
      const opening = new PendingConnection(
        socket,
        limits,
        listener,
        describe(server),
        'secureConnect',
      );
      socket.once('connect', () => configureSocket(socket));
      socket.once('secureConnect', () => {
        const certificate = socket.getPeerX509Certificate();
        const rejection = verifyServer(certificate, server);
        const unexpectedPeer =
          rejection?.reason === 'wrongKey' && listener.hearsStrangers
            ? identifyPeer(certificate, new Map())
            : undefined;
        if (typeof unexpectedPeer === 'string') opening.succeed(unexpectedPeer);
        else if (rejection) opening.fail(rejection.reason, rejection.detail);
        else opening.succeed(server.endPoint, reader);
      });
      return opening;
    },
    accept(raw, listener) {
      configureSocket(raw);
      const opening = new PendingConnection(raw, limits, listener, addressOf(raw));
      queueHandshake(raw, () => {
        const options = { isServer: true, requestCert: true, rejectUnauthorized: false };
        const socket = new TLSSocket(raw, { ...options, secureContext });
        opening.upgrade(socket);
        socket.once('secure', () => {
          const result = identifyPeer(socket.getPeerX509Certificate(), servers);
          if (typeof result === 'string') opening.succeed(result);
          else opening.fail(result.reason, result.detail);
        });
      });
      return opening;
    },
  };
}

function plainHandshake(me: Credentials, limits: TransportLimits): Handshake {
  return {
    dial(server, listener) {
      // Another server may have taken over an old address, and only TLS would detect that.
      const lookup = socketLookup({ acceptsStale: false });
      const reader = newServerReader();
      const socket = connectWithSharedReads(reader, (reads) =>
        connectTcp({ ...connectOptions(server), ...reads, lookup }),
      );
      const opening = new PendingConnection(socket, limits, listener, describe(server), 'connect');
      socket.once('connect', () => {
        configureSocket(socket);
        socket.write(encodeFrame(me.publicKey));
        opening.succeed(server.endPoint, reader);
      });
      return opening;
    },
    accept(socket, listener) {
      configureSocket(socket);
      const opening = new PendingConnection(socket, limits, listener, addressOf(socket));
      const reader = new FrameReader(MAX_KEY_BYTES);
      const readKey = (chunk: Uint8Array): void => {
        reader.feed(chunk);
        const key = reader.next();
        if (key === undefined && reader.failure === undefined) return;
        socket.off('data', readKey);
        if (key) opening.succeed(endPointOf(key), reader);
        else opening.fail('brokenHandshake', `instead of its key, ${reader.failure}`);
      };
      socket.on('data', readKey);
      return opening;
    },
  };
}

/** Returns a rejection unless the certificate has the key and name of `server`. */
export function verifyServer(
  certificate: X509Certificate | undefined,
  server: ServerIdentity,
): HandshakeRejection | undefined {
  const key = publicKeyOf(certificate);
  if ('reason' in key) return key;
  if (endPointOf(key) !== server.endPoint) {
    return { reason: 'wrongKey', detail: 'its key is not the one in the service file' };
  }
  return verifyName(certificate, server);
}

/** Returns the end point of the certificate's holder, or a rejection. A server's key must come with its name. */
export function identifyPeer(
  certificate: X509Certificate | undefined,
  servers: ReadonlyMap<EndPoint, ServerIdentity>,
): EndPoint | HandshakeRejection {
  const key = publicKeyOf(certificate);
  if ('reason' in key) return key;
  const endPoint = endPointOf(key);
  const server = servers.get(endPoint);
  return (server && verifyName(certificate, server)) ?? endPoint;
}

function verifyName(
  certificate: X509Certificate | undefined,
  server: ServerIdentity,
): HandshakeRejection | undefined {
  const expected = `CN=${server.friendlyName}`;
  if (certificate?.subject === expected) return undefined;
  return {
    reason: 'wrongSubject',
    detail: `its certificate is for ${JSON.stringify(certificate?.subject)}, not for ${expected}`,
  };
}

function publicKeyOf(certificate: X509Certificate | undefined): Uint8Array | HandshakeRejection {
  if (certificate === undefined) {
    return { reason: 'noCertificate', detail: 'it shows no certificate' };
  }
  try {
    return encodePublicKey(certificate.publicKey);
  } catch {
    // Treat an unreadable key like a key of the wrong type.
  }
  return { reason: 'notRsa', detail: 'the key in its certificate is not an RSA or Ed25519 key' };
}

function secureContextOf(me: Credentials): ReturnType<typeof createSecureContext> {
  try {
    return createSecureContext({
      ...tlsKeyOptions(me.pkcs12),
      minVersion: 'TLSv1.2',
      // No peer resumes a session, and encrypted tickets would cost a server a tenth of each handshake.
      secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
      ...keyExchangeOptions(),
      sessionIdContext: me.endPoint.slice(0, 32),
    });
  } catch (error) {
    throw new UsageError(
      `The private key of ${me.friendlyName} cannot be used for TLS `
        + `(${error instanceof Error ? error.message : error}); create new keys`,
    );
  }
}

/**
 * Node may prefer P-384, which takes a fifth of a handshake. From version 3.5 on, OpenSSL prefers a fast post-quantum
 * key exchange, which is kept.
 */
function keyExchangeOptions(): SecureContextOptions {
  const isOlder = /^3\.[0-4]\./.test(process.versions['openssl'] ?? '');
  return isOlder && !getFips() ? { ecdhCurve: 'X25519:P-256:P-384:P-521' } : {};
}

function configureSocket(socket: Socket): void {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
}

const connectOptions = ({ host, port }: ServerIdentity) => ({
  host,
  port,
  autoSelectFamily: true,
  autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS,
});

const addressOf = (socket: Socket): string => `${socket.remoteAddress}:${socket.remotePort}`;

const newServerReader = (): FrameReader => Object.assign(new FrameReader(), { isTrusted: true });

// Node allocates 64 KiB for each socket read, however little arrives. So outgoing connections share one read buffer.
// The data is copied out, because messages are retained for a while, unless the connection's reader copies it anyway.
// Node has no such option for accepted sockets.

const readBuffer = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Connects a socket that uses the shared buffer and still emits `data`. Data is lost while there is no listener, so
 * attach one as soon as the socket connects. It must pass the data to `reader` before it returns.
 */
function connectWithSharedReads<S extends Socket>(
  reader: FrameReader,
  connect: (options: { readonly onread: OnReadOpts }) => S,
): S {
  const callback = (length: number): true => {
    const isShared = reader.copies(length);
    const chunk = isShared ? readBuffer.subarray(0, length) : Buffer.allocUnsafe(length);
    if (!isShared) readBuffer.copy(chunk, 0, 0, length);
    socket.emit('data', chunk);
    return true;
  };
  const socket = connect({ onread: { buffer: readBuffer, callback } });
  return socket;
}
