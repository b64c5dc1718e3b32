// @module-tag deep
/**
 * Runs the commands of the manual and of the manifests' headers with Kubernetes and Compose. The API server and its
 * controllers are real. No container runs: the test reports the status of pods, as a kubelet would.
 */
import { execFile, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { PAGES, ROOT } from '../../harness/dev/testing/pages.ts';
import { CLI, freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { startDaemon } from '../../harness/dev/testing/servers/daemon.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { isOnPath } from '../../harness/programs/databases/preparation/installation.ts';

const folder = testFolder();

const PATIENT = { timeout: 60_000, interval: 200 };
const MANIFESTS = ['kubernetes.yaml', 'kubernetes-backup.yaml'];
const PODS = ['kv-0', 'kv-1', 'kv-2'];
/** How long a new pod takes to become ready. The controllers react much sooner. */
const START_MS = 2_000;

/** None of the user's settings, which could name a real cluster. */
const env = { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') };

/** Commands that need a container do nothing, except that a file copied from a pod contains its path there. */
const FUNCTIONS = `
npx() { [ -d certs ] || '${process.execPath}' '${CLI}' "\${@:2}"; }
kubectl() {
  case "$1 $2" in
    'cp '*:*) printf %s "$2" > "$3" ;;
    'cp '* | 'exec '* | 'logs '*) ;;
    *) command kubectl "$@" ;;
  esac
}
docker() {
  if [ "$1 $2" = 'compose config' ]; then docker-compose "\${@:2}"; else echo "$@"; fi
}`;

async function run(script, cwd = folder) {
  const args = ['-euo', 'pipefail', '-c', `${FUNCTIONS}\n${script}`];
  return (await promisify(execFile)('bash', args, { cwd, env, timeout: 120_000 })).stdout;
}

/** The commands of a section, in order. A sentence that tells the operator to set a variable counts as one. */
function commandsOf(page, title) {
  const sections = PAGES.get(`harness/docs/operate/${page}`).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${title}\n`));
  expect(section, `the section "${title}" of ${page}`).toBeDefined();
  const steps = section.matchAll(/^```sh.*\n([^`]*)```|set `(\w+)` in the StatefulSet/gm);
  return [...steps].map(
    ([, block, name]) => block ?? `kubectl set env statefulset/kv ${name}=1000000`,
  );
}

const headerCommandsOf = (manifest) =>
  readFileSync(join(folder, manifest), 'utf8')
    .match(/(?<=^# {3}).*/gm)
    .join('\n');

const get = async (object) => JSON.parse(await run(`kubectl get ${object} -o json`));

async function startControlPlane(daemons) {
  const [etcd, peer, api] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const start = (command) => {
    const [program, ...args] = command.split(/\s+/);
    daemons.push(startDaemon(program, args, folder));
    return daemons.at(-1);
  };
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(join(folder, 'account.key'), privateKey.export({ type: 'sec1', format: 'pem' }));
  const token = crypto.randomUUID();
  writeFileSync(join(folder, 'tokens'), `${token},admin,1,system:masters\n`);
  await run(`
    kubectl config set-cluster test --server=https://${api} --insecure-skip-tls-verify
    kubectl config set-credentials admin --token=${token}
    kubectl config set-context test --cluster=test --user=admin
    kubectl config use-context test`);
  await start(`etcd --data-dir=etcd --listen-client-urls=http://${etcd} --advertise-client-urls=http://${etcd}
    --listen-peer-urls=http://${peer}`).waitUntil(() => fetch(`http://${etcd}/health`));
  await start(`kube-apiserver --etcd-servers=http://${etcd} --secure-port=${api.split(':')[1]}
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --cert-dir=tls
    --token-auth-file=tokens --service-account-issuer=https://localhost --service-account-key-file=account.key
    --service-account-signing-key-file=account.key --disable-admission-plugins=ServiceAccount`).waitUntil(
    () => run('kubectl get --raw /readyz'),
  );
  start(`kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0
    --controllers=statefulset,disruption,pvc-protection`);
}

/** Makes each new pod ready after a while, unless its volume is lost. Records how few servers were ready at a time. */
class Kubelet {
  ready = new Set();
  fewestReady = 0;
  /** The names of the pods that were created, in order. */
  created = [];
  beforeReady = async () => {};
  #lostVolumes = new Set();
  #hasStopped = false;

  constructor() {
    const fields =
      '{.type} {.object.metadata.name} {.object.status.conditions[?(@.type=="Ready")].status}';
    const args = [
      'get',
      'pods',
      '--watch',
      '--output-watch-events',
      '-o',
      `jsonpath=${fields}{"\\n"}`,
    ];
    const watch = spawn('kubectl', args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(watch.stdout).on('line', (line) => this.#onEvent(...line.split(' ')));
    onTestFinished(() => {
      this.#hasStopped = true;
      watch.kill();
    });
  }

  #onEvent(type, pod, isReady) {
    if (type === 'ADDED') {
      this.created.push(pod);
      // The pod may be deleted meanwhile.
      this.#start(pod).catch(() => {});
    }
    if (type !== 'DELETED' && isReady === 'True' && PODS.includes(pod)) this.ready.add(pod);
    else this.ready.delete(pod);
    this.fewestReady = Math.min(this.fewestReady, this.ready.size);
  }

  async #start(pod) {
    await sleep(START_MS);
    if (this.#hasStopped) return;
    if (PODS.includes(pod) && this.#lostVolumes.has(await this.#volumeOf(pod))) return;
    await this.beforeReady(pod);
    await this.report(pod, 'True');
  }

  async #volumeOf(pod) {
    return (await get(`pvc data-${pod}`)).metadata.uid;
  }

  async report(pod, isReady) {
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: isReady }] };
    await run(`kubectl patch pod ${pod} --subresource=status -p '${JSON.stringify({ status })}'`);
  }

  async loseVolume(pod) {
    this.#lostVolumes.add(await this.#volumeOf(pod));
    await this.report(pod, 'False');
  }

  /** Waits until all pods are ready, and the controller has nothing left to do. */
  async settle() {
    const isSettled = async () => {
      const { metadata, status } = await get('statefulset kv');
      return status.observedGeneration === metadata.generation && this.ready.size === 3;
    };
    await expect.poll(isSettled, PATIENT).toBe(true);
  }
}

async function useNewNamespace() {
  const name = crypto.randomUUID();
  await run(
    `kubectl create namespace ${name} && kubectl config set-context --current --namespace=${name}`,
  );
}

/** Follows the headers of both manifests. */
async function deploy() {
  await useNewNamespace();
  const kubelet = new Kubelet();
  for (const manifest of MANIFESTS) await run(headerCommandsOf(manifest));
  await kubelet.settle();
  kubelet.fewestReady = PODS.length;
  kubelet.created = [];
  return kubelet;
}

async function expectRolledOut(container) {
  expect((await get('statefulset kv')).spec.updateStrategy.type).toBe('OnDelete');
  for (const pod of PODS)
    expect((await get(`pod ${pod}`)).spec.containers).toMatchObject([container]);
}

describe.skipIf(!isOnPath('kube-apiserver'))('Kubernetes', () => {
  const daemons = [];
  beforeAll(async () => {
    for (const name of MANIFESTS)
      copyFileSync(join(ROOT, 'impl/deployment', name), join(folder, name));
    await startControlPlane(daemons);
  });
  afterAll(() => Promise.all(daemons.map((daemon) => daemon.kill())));

  test('the manifests meet the restricted Pod Security Standard, and apply to a released StatefulSet', async () => {
    await useNewNamespace();
    const labels = { app: 'kv' };
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } };
    const immutableFields = {
      serviceName: 'kv',
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    };
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: 'server', image: 'old' }] },
    };
    const spec = { ...immutableFields, template };
    const released = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'kv' }, spec };
    const output = await run(`
      echo '${JSON.stringify(released)}' | kubectl apply -f -
      kubectl label namespace "$(kubectl config view --minify -o 'jsonpath={..namespace}')" \\
        pod-security.kubernetes.io/warn=restricted
      kubectl apply --warnings-as-errors -f ${MANIFESTS.join()}`);
    expect(output).toContain('statefulset.apps/kv configured');
  });

  test('a new image deletes no healthy pod while another is down', async () => {
    const kubelet = await deploy();
    await kubelet.loseVolume('kv-1');
    await run('kubectl set image statefulset/kv server=ironfleet:new');
    const isObserved = async () => {
      const { metadata, status } = await get('statefulset kv');
      return status.observedGeneration === metadata.generation;
    };
    await expect.poll(isObserved, PATIENT).toBe(true);
    await sleep(START_MS);
    expect([kubelet.fewestReady, kubelet.created]).toEqual([2, []]);
  });

  test('a replacement keeps the majority', async () => {
    const kubelet = await deploy();
    const keys = (await get('secret kv-keys')).data;
    await kubelet.loseVolume('kv-1');
    for (const command of commandsOf('replace.md', 'In Kubernetes')) await run(command);
    await kubelet.settle();
    expect(kubelet.fewestReady).toBe(2);

    const copied = (kind) => `kv-admin:/tmp/MyKV.IronRSLStore.server4.${kind}.txt`;
    expect((await get('secret kv-keys')).data).toEqual({
      ...keys,
      'kv-1': btoa(copied('private')),
    });
    expect((await get('configmap kv-service')).data).toEqual({ 'service.txt': copied('service') });
    const budget = {
      env: expect.arrayContaining([{ name: 'IRONFLEET_STOREBYTES', value: '1000000' }]),
    };
    expect((await get('pod kv-1')).spec.containers).toMatchObject([budget]);

    await run(commandsOf('upgrade.md', 'In Kubernetes').at(-1));
    await kubelet.settle();
    expect(kubelet.fewestReady).toBe(2);
    await expectRolledOut(budget);
  });

  test('an upgrade waits for a pod that is down at its start, or fails meanwhile', async () => {
    const kubelet = await deploy();
    const script = commandsOf('upgrade.md', 'In Kubernetes').join('\n');
    /** Longer than the manual's loop sleeps. */
    const OUTAGE_MS = 8_000;
    await kubelet.report('kv-1', 'False');
    kubelet.beforeReady = async (pod) => {
      if (pod === 'kv-2') await kubelet.report('kv-0', 'False');
    };
    const endOutage = async (pod, restarted) => {
      await expect
        .poll(() => PODS.filter((each) => !kubelet.ready.has(each)), PATIENT)
        .toEqual([pod]);
      await sleep(OUTAGE_MS);
      expect(kubelet.created).toEqual(restarted);
      await kubelet.report(pod, 'True');
    };
    const outages = endOutage('kv-1', []).then(() => endOutage('kv-0', ['kv-2']));
    await Promise.all([run(script), outages]);
    await kubelet.settle();
    expect(kubelet.created).toEqual(['kv-2', 'kv-1', 'kv-0']);
    await expectRolledOut({ image: 'ironfleet:new' });
  });
});

test.skipIf(!isOnPath('docker-compose'))('Compose names the volume to remove', async () => {
  const project = join(folder, 'My.Store');
  mkdirSync(project);
  copyFileSync(join(ROOT, 'impl/deployment/compose.yaml'), join(project, 'compose.yaml'));
  const output = await run(commandsOf('replace.md', 'With Docker Compose').join('\n'), project);
  expect(output).toContain('\nvolume rm mystore_kv2\n');
});
