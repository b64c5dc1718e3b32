/** # Building the Dockerfile without Docker or a registry of images */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../pages.ts';

/** An unpacked image, with the fields of its OCI configuration. */
export interface Image {
  readonly root: string;
  readonly User?: string;
  readonly Env: readonly string[];
  readonly Entrypoint: readonly string[];
  readonly WorkingDir?: string;
}

const DOCKERFILE = join(ROOT, 'impl/deployment/Dockerfile');

/** The base imitates Node's official image. It uses this machine's Debian mirror, npm registry and root certificates. */
const BUILD = String.raw`
buildah() { command buildah --storage-driver vfs --root "$PWD/images" --runroot "$PWD/run" "$@"; }
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
[ -n "$mirror" ] || { echo 'apt knows no Debian mirror. Run apt-get update.' >&2; exit 1; }
mmdebstrap --variant=essential --include=libatomic1,libstdc++6,passwd "$SUITE" base "$mirror"
useradd --root "$PWD/base" --create-home --uid 1000 node
npm install --global --prefix base/usr/local --ignore-scripts "$NODE_PACKAGE" npm@11 >&2
cp /etc/ssl/certs/ca-certificates.crt base/etc/registry.pem

base=$(buildah from scratch)
buildah add "$base" base / >&2
rm -r base
buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
  --env npm_config_cafile=/etc/registry.pem --env "npm_config_registry=$(npm config get registry)" "$base"
buildah commit --rm "$base" "$BASE" >&2
buildah bud --pull-never --isolation chroot --tag ironfleet --file "$0" "$1" >&2

buildah mount "$(buildah from --pull-never ironfleet)"
buildah inspect --type image ironfleet`;

/** Builds the project's image. All of buildah's files are in `folder`. */
export async function buildImage(folder: string): Promise<Image> {
  const from = /(?<=^FROM )node:(\d+)-(\w+)-slim/m.exec(readFileSync(DOCKERFILE, 'utf8'));
  if (from === null) throw new Error(`${DOCKERFILE} must begin with node:VERSION-SUITE-slim`);
  const env = {
    ...process.env,
    BASE: from[0],
    NODE_PACKAGE: `node-linux-${process.arch}@${from[1]}`,
    SUITE: from[2],
  };
  const options = { cwd: folder, env, maxBuffer: Number.POSITIVE_INFINITY };
  const { stdout } = await promisify(execFile)('sh', ['-ec', BUILD, DOCKERFILE, ROOT], options);
  const [root, ...inspection] = stdout.split('\n');
  return { ...JSON.parse(inspection.join('')).OCIv1.config, root };
}
