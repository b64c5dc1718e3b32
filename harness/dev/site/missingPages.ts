/** # Addresses at which the site has no file */
import { readdirSync, readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';

type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => void) => void;

/** Redirects a folder's address to its index, and answers an unknown address with the site's own page. */
export function missingPages(folder: string, base: string): Middleware {
  const entries = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const addresses = new Set(entries.map((entry) => encodeURI(base + withSlashes(entry))));
  return ({ url = '' }, response, next) => {
    const [path = ''] = url.split('?');
    if (addresses.has(`${path}/index.html`) && !addresses.has(`${path}.html`)) {
      response.writeHead(302, { location: `${path}/` }).end();
    } else if (
      !path.startsWith(base)
      || addresses.has(`${path}.html`)
      || addresses.has(`${path}index.html`)
      || (addresses.has(path) && /\.\w+$/.test(path))
    ) {
      next();
    } else {
      const page = readFileSync(join(folder, '404.html'));
      response.writeHead(404, { 'content-type': 'text/html; charset=utf-8' }).end(page);
    }
  };
}
