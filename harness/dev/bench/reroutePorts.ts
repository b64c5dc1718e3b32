/**
 * # A preload that leads a server's connections through proxies
 *
 * An edited service file cannot do that for a new member, whose address comes from a signed file. The environment
 * variable `PROXY_PORTS` maps each port to that of its proxy, as JSON.
 */

import { syncBuiltinESMExports } from 'node:module';
import tls, { type ConnectionOptions } from 'node:tls';

const proxyPorts: Readonly<Record<number, number>> = JSON.parse(process.env['PROXY_PORTS'] ?? '{}');
const { connect } = tls;

Object.assign(tls, {
  connect: ({ port = 0, ...options }: ConnectionOptions) =>
    connect({ ...options, port: proxyPorts[port] ?? port }),
});
syncBuiltinESMExports();
