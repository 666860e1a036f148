/**
 * Plants markers in tables, and looks for them in all that anybody but their owner can get. The tables go through `murmur train`, Models
 * in YAML, a study of two unequal sites, predictions, `pull` and support bundles. Each site has an embedded cluster. That of north also trains alone, in another namespace.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { KINDS, type Model, PORTS } from '../../../src/api/index.ts';
import { loadKubeConfig } from '../../../src/client/cluster/find-kubeconfig.ts';
import { clientKind, listedKinds } from '../../../src/client/cluster/list.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { type AnyKind, Event, type Kind, type KubeObject, Pod, Service } from '../../../src/lib/kube/index.ts';
import { startSharedPage } from '../../../src/ui/index.ts';
import { askAsNobody, isRoot } from '../../other-user.ts';
import { condition, eventually, freePort, Home } from '../cluster.ts';
import { ask, type Door, type Knocked, knockAt, STRANGER } from './knock.ts';
import { HEADER, MALFORMED, markedTable, markersIn, REQUESTED } from './markers.ts';
import { SERVERS } from './ways-out.ts';

const MAIN = resolve('src/cli/main.ts');
const SITES = ['north', 'south'] as const;
const NAMESPACES = ['default', ...SITES];

let home: Home;
let southern: Home;
const homeOf = (namespace: string | undefined): Home => (namespace === 'south' ? southern : home);
const homes = (): readonly Home[] => [home, southern];
const inWork = (...steps: readonly string[]): string => join(home.workingFolder, ...steps);
const murmur = (line: string) => homeOf(/ -n (\w+)/.exec(line)?.[1]).done(...line.split(' '));
const modelIn = async (namespace: string, name: string) =>
  (await homeOf(namespace).find(listedKinds.models, name, namespace))!;

/** `what: marker: "text around it"` for each marker that is found. */
const leaksIn = (things: Iterable<readonly [what: string, content: Uint8Array | string]>): readonly string[] =>
  [...things].flatMap(([what, content]) => markersIn(content).map((marker) => `${what} has ${marker}`));

const filesIn = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
const contentsOf = (files: readonly string[]) => files.map((file) => [file, readFileSync(file)] as const);

const inYaml = (name: string, table: string): string => `
apiVersion: v1
kind: ConfigMap
metadata: { name: ${name} }
data: { rows.csv: ${JSON.stringify(table)} }
---
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: { name: ${name} }
spec:
  network: ward
  architecture: { preset: logistic }
  data: { source: { configMap: { name: ${name}, key: rows.csv } }, label: ill, ignore: [contact, note] }
  versions: { minimumVoters: 1 }
`;

async function trainAlone(): Promise<void> {
  await home.apply(`
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata: { name: ward }
spec: { replicas: 2, template: { spec: { network: ward } } }
---
# It opens the port for code.
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata: { name: script }
spec: { network: ward, code: { runtime: none, command: [python, train.py] } }
---${inYaml('yaml', markedTable(100, 2))}---${inYaml('broken', readFileSync(inWork('broken.csv'), 'utf8'))}`);
  await murmur('train visits.csv --label ill --ignore contact --words note --name visits');
  await eventually(
    'a version of the Model in YAML',
    120,
    async () => (await modelIn('default', 'yaml')).status?.servedVersion,
  );
}

async function study(): Promise<void> {
  const address = `127.0.0.1:${await freePort(31_800)}`;
  const reading = '--label ill --ignore contact,note --name risk';
  await murmur(
    `network invite north.csv ${reading} --owner north --partners south --address ${address} -n north --yes`,
  );
  await murmur('network accept risk-invitation.json south.csv --owner south -n south --yes');
  await Promise.all([
    murmur('network train risk-south-answer.json north.csv -n north --yes'),
    eventually('the agreement', 120, async () => existsSync(inWork('risk-agreement.json'))).then(() =>
      murmur('network train risk-agreement.json south.csv -n south --yes'),
    ),
  ]);
  await Promise.all(SITES.map((site) => murmur(`network report --out ${site}-report.html -n ${site}`)));
}

beforeAll(async () => {
  // A preloaded script cannot change a bundle.
  home = await Home.make({ MURMURATION_BUNDLE: 'off' });
  southern = await Home.make({ MURMURATION_BUNDLE: 'off' });
  home.workingFolder = join(home.folder, 'work');
  southern.workingFolder = home.workingFolder;
  mkdirSync(inWork('traffic'), { recursive: true });
  writeFileSync(inWork('visits.csv'), markedTable(100, 1));
  writeFileSync(inWork('broken.csv'), markedTable(100, 2, { isMalformed: true }));
  writeFileSync(inWork('north.csv'), markedTable(160, 3));
  writeFileSync(inWork('south.csv'), markedTable(70, 4));
  const tap = `${new URL('tap.ts', import.meta.url)}?${encodeURIComponent(inWork('traffic'))}`;
  const up = ['up', '--cluster', 'embedded', '--no-manifest'];
  await Promise.all(
    SITES.map(async (site) => {
      await promisify(execFile)(process.execPath, [`--import=${tap}`, MAIN, ...up], { env: homeOf(site).env });
      await homeOf(site).connect();
      await homeOf(site).apply(`{ apiVersion: v1, kind: Namespace, metadata: { name: ${site} } }`);
    }),
  );
  // Neither may still run when the folder is removed.
  const both = [trainAlone(), study()];
  await Promise.allSettled(both);
  await Promise.all(both);
}, 3_600_000);
afterAll(() => Promise.all(homes().map((one) => one.remove())));

test('the cluster names the place of a malformed cell, and the command that shows it to its owner', async () => {
  const { message } = await eventually('the refusal', 60, async () => {
    const ready = condition(await modelIn('default', 'broken'), 'Ready');
    return ready.reason === 'DataMalformed' && ready;
  });
  expect(message).toContain('Row 62 of rows.csv has [hidden] in column 3 (age)');
  const [, advised = ''] = /run murmur (.*) on your copy/.exec(message) ?? [];
  for (const line of [advised.replace('FILE', 'broken.csv'), 'train broken.csv --label ill --ignore contact --dry-run'])
    expect((await home.murmur(...line.split(' '))).err).toContain(
      `Row 62 of broken.csv has "${MALFORMED} HIV positive"`,
    );
});

test('no file that owners send to each other has a marker, nor has a pulled model', async () => {
  const pulls = [
    ['default', 'visits'],
    ['default', 'yaml'],
    ['south', 'risk'],
  ];
  await Promise.all(pulls.map(([namespace, name]) => murmur(`pull ${name} --out pulled/${name} -n ${namespace}`)));
  const mailed = readdirSync(inWork()).filter((name) => /\.(json|html)$/.test(name));
  expect(mailed).toEqual(
    expect.arrayContaining(['risk-invitation.json', 'risk-south-answer.json', 'north-report.html']),
  );
  expect(leaksIn(contentsOf([...mailed.map((name) => inWork(name)), ...filesIn(inWork('pulled'))]))).toEqual([]);
});

test('nothing that seats send to each other has a marker', () => {
  const routes = readdirSync(inWork('traffic')).map((name) => name.split('.')[0]);
  expect(routes).toEqual(expect.arrayContaining(['meshsub', 'round-notes', 'hello']));
  expect(leaksIn(contentsOf(filesIn(inWork('traffic'))))).toEqual([]);
});

const listed = async <T extends KubeObject>(kind: Kind<T>): Promise<readonly T[]> =>
  (await Promise.all(homes().map((one) => one.client.list(kind, {})))).flatMap(({ items }) => items);
const pods = () => listed(Pod);

const at = (pod: Pod, port: number) => () => ({ host: pod.status?.podIP, port });

const uploadOf = ({ spec: { data } }: Model): string | undefined =>
  data?.source?.upload?.cid ?? data?.ownFiles?.[0]?.cid;

/** @param cid default: that of the newest version */
function doorOf(pod: Pod, port: number, model: Model, cid?: string): Door {
  const { name, uid = '' } = model.metadata;
  const version = model.status?.version?.cid ?? '1';
  const upload = uploadOf(model) ?? version;
  return {
    name: `${name} on ${pod.metadata.namespace}/${pod.metadata.name}`,
    address: at(pod, port),
    // The port of blocks is on the pod's loopback, which no other pod reaches.
    ...(port === PORTS.http && { stranger: STRANGER }),
    parameters: {
      ...{ name, uid, version, upload, block: upload, cid: cid ?? version, id: '0'.repeat(64) },
      ...{ call: `${name}:predict`, versionCall: `${version}:predict` },
    },
  };
}

/** The connection is closed, or a token or a port forward is asked for. The address of `murmur ui` is its token. */
const isRefused = ({ what, status }: Knocked): boolean =>
  what.includes('murmur ui') ? status === 404 : [0, 401, 403].includes(status);

async function doorsOfPages() {
  const ui = spawn(process.execPath, [MAIN, 'ui'], { env: home.env, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void ui.kill());
  const local = new URL(/http:\S+/.exec(String(await once(ui.stdout, 'data')))![0]);
  const shared = await startSharedPage({
    cluster: await loadKubeConfig({}, { env: home.env, folder: '.' }),
    listen: { host: '127.0.0.1', port: 0 },
    ...{ namespace: 'default', readCurves: () => async () => [], clock: systemClock, random: Math.random },
    log: pino({ level: 'silent' }),
  });
  onTestFinished(() => shared.close());
  const parameters = { model: 'visits', route: 'predict', file: 'main.js' };
  return {
    'src/ui/local-page.ts': [
      {
        name: 'murmur ui',
        address: () => ({ host: local.hostname, port: local.port }),
        parameters: { ...parameters, place: local.pathname.split('/')[1]! },
        stranger: { parameters: { place: 'default' } },
      },
    ],
    'src/ui/shared-page.ts': [
      {
        name: "the operator's page",
        address: () => ({ host: '127.0.0.1', port: new URL(shared.url).port }),
        parameters: { ...parameters, place: 'default' },
        stranger: {},
      },
    ],
  };
}

test('no route answers with a marker, and strangers get only those that are for anyone', async () => {
  const all = await pods();
  const firstIn = (namespace?: string): Pod => all.find(({ metadata }) => metadata.namespace === namespace)!;
  const operator = all.find(({ spec }) => spec?.containers[0]?.name === 'operator')!;
  const models = (await listed(listedKinds.models)) as readonly Model[];
  const ofModels = (port: number, cidsOf: (model: Model) => readonly (string | undefined)[]): readonly Door[] =>
    models.flatMap((model) => cidsOf(model).map((cid) => doorOf(firstIn(model.metadata.namespace), port, model, cid)));
  const signer = (await home.processes()).find(({ words }) => words.includes(' signer '))!;
  const socketPath = `/proc/${signer.pid}/cwd/${/--socket (\S+)/.exec(signer.words)?.[1]}`;
  const doors: Readonly<Record<keyof typeof SERVERS, readonly Door[]>> = {
    'src/validator/http/server.ts': ofModels(PORTS.http, () => [undefined]),
    'src/validator/http/block-gateway.ts': ofModels(PORTS.blocks, (model) => [undefined, uploadOf(model)]),
    'src/validator/code/server.ts': [
      {
        name: 'the port of code',
        address: at(firstIn('default'), PORTS.code),
        stranger: STRANGER,
        parameters: { id: '0123456789ab' },
      },
    ],
    'src/network/trust/signer/signer-server.ts': [{ name: 'a signer', address: () => ({ socketPath }) }],
    'src/operator/http.ts': [
      {
        name: 'the operator',
        address: (path) => at(operator, path === '/metrics' ? 8080 : 8081)(),
        stranger: STRANGER,
      },
    ],
    ...(await doorsOfPages()),
  };
  const knocking = Object.entries(SERVERS).flatMap(([server, routes]) =>
    doors[server as keyof typeof SERVERS].map((door) => knockAt(door, routes)),
  );
  const knocked = (await Promise.all(knocking)).flat();

  expect(leaksIn(knocked.map(({ what, bytes }) => [what, bytes]))).toEqual([]);
  const admitted = knocked.filter((one) => one.mustBeRefused && !isRefused(one));
  expect(admitted.map(({ what, status }) => `${what}: ${status}`)).toEqual([]);
  const answered = knocked.filter(({ status }) => status === 200).map(({ what }) => what);
  expect(answered).toEqual(
    expect.arrayContaining([
      'GET /v1/models/:name/metadata of visits on default/ward-0, for a stranger',
      'GET /v1/models/:name/evaluation of risk on south/risk-0, for the owner',
      'GET /ipfs/:cid of yaml on default/ward-0, for the owner',
      'GET /:place/live of murmur ui, for the owner',
    ]),
  );
});

test('after predictions, no object, event, log or metric has a marker, nor has a support bundle', async () => {
  writeFileSync(inWork('new.csv'), `${HEADER}\n${REQUESTED},1,50,73402912,north,${REQUESTED},${REQUESTED},no\n`);
  expect((await murmur('predict visits --file new.csv')).out).toMatch(/yes|no/);
  await Promise.all(NAMESPACES.map((namespace) => murmur(`support-bundle --out ${namespace}.tgz -n ${namespace}`)));

  const kinds: readonly AnyKind[] = [...Object.values(KINDS).map(clientKind), Pod, Service, Event];
  const objects = kinds.map(async (kind) => [kind.plural, JSON.stringify(await listed(kind))] as const);
  const logs = homes()
    .flatMap(({ folder }) => filesIn(folder))
    .filter((file) => /(\.log|\/log)(\.\d+)?$/.test(file));
  expect(contentsOf(logs).join()).toContain('has [hidden] in column 3');
  const metrics = (await pods()).map(
    async (pod) => ['metrics', (await ask({ ...at(pod, 8080)(), path: '/metrics' })).bytes] as const,
  );
  const bundles = contentsOf(NAMESPACES.map((namespace) => inWork(`${namespace}.tgz`)));
  expect(leaksIn([...(await Promise.all([...objects, ...metrics])), ...contentsOf(logs), ...bundles])).toEqual([]);
});

test('another user of the machine can read no file and no command line with a marker', async () => {
  const isOpen = (path: string, bit: number): boolean => (statSync(path).mode & bit) !== 0;
  const canEnter = (folder: string): boolean =>
    folder === home.folder || (isOpen(folder, 0o1) && canEnter(dirname(folder)));
  const files = filesIn(home.folder).filter((file) => !file.startsWith(inWork()) && !file.includes('/compiled/'));
  expect(leaksIn(contentsOf(files)), 'the cluster has the tables').not.toEqual([]);
  const readable = files.filter((file) => isOpen(file, 0o4) && canEnter(dirname(file)));
  const lines = (await home.processes()).map(({ words }) => ['a command line', words] as const);
  expect(leaksIn([...contentsOf(readable), ...lines])).toEqual([]);
});

test.skipIf(!isRoot)('and gets no answer from a validator', async () => {
  const validators = (await pods()).filter(({ metadata }) => NAMESPACES.includes(metadata.namespace ?? ''));
  const asked = validators.flatMap(({ status }) =>
    [PORTS.http, PORTS.blocks].map((port) => askAsNobody(status?.podIP ?? '', port, '/status')),
  );
  expect(new Set(await Promise.all(asked))).toEqual(new Set(['']));
});
