import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Agreement, encodeAgreements, resolveAgreements } from '../../../../src/network/joint/index.ts';
import { AGREED } from '../../network/joint/code/agreed-code.ts';
import { a, b, c, first, MODEL, ownersOf, SPEC, signed } from '../../network/joint/owners.ts';
import { OwnerCluster } from './owner-cluster.ts';

let folder: string;
let ours: OwnerCluster;
let theirs: OwnerCluster;
const write = (name: string, text: string) => writeFile(join(folder, name), text);
const writeModel = (spec: object) =>
  write(
    'model.yaml',
    JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata: { name: 'sepsis' }, spec }),
  );
const offer = (change: Partial<Agreement>) =>
  write('ward.json', encodeAgreements([{ agreement: { ...first(a, b), ...change }, signatures: {} }]));
const currentOf = ({ record }: OwnerCluster) => resolveAgreements(record).current;

async function succeeds(cluster: OwnerCluster, line: string, answer?: string) {
  const end = await cluster.murmur(line, answer);
  expect(end.code, end.err).toBe(0);
  return end;
}

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmur-network-'));
  [ours, theirs] = await Promise.all([OwnerCluster.start(a, folder), OwnerCluster.start(b, folder)]);
  await succeeds(ours, 'init ward --owner a --address flock-1=a.example:30403 --expose NodePort');
});
afterEach(async () => {
  for (const cluster of [ours, theirs]) await cluster[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

describe('founding a network', () => {
  it('takes the first three validators as seats, and exposes those with an address', () => {
    expect(ours.network?.spec.seats).toEqual([
      { node: 'flock-0' },
      { node: 'flock-1', address: 'a.example:30403', service: { type: 'NodePort', nodePort: 30403 } },
      { node: 'flock-2' },
    ]);
  });

  it('goes from cards to an agreement in force, with copies that are signed apart', async () => {
    await succeeds(theirs, 'init ward --owner b');
    await writeModel({ ...SPEC, shards: { replicas: 1 } });
    const proposed = await succeeds(ours, 'propose a.json b.json --model model.yaml --out ward.json');
    expect(proposed.err).toContain('shards.replicas is left out');
    const { err: review } = await succeeds(ours, 'sign ward.json --out by-a.json', 'yes');
    for (const words of ['a (you)', '/dns/b.example/tcp/4003', '750/999', '162 weights', 'pulse, age']) {
      expect(review).toContain(words);
    }
    await succeeds(theirs, 'sign ward.json --yes');
    expect((await ours.murmur('join by-a.json')).code).toBe(1);
    const { out } = await succeeds(ours, 'join by-a.json ward.json -o json');
    expect(JSON.parse(out)).toMatchObject({ kind: 'NetworkJoined', number: 1, owners: ['a', 'b'], models: ['sepsis'] });
  });

  it('does not sign an agreement whose owners cannot reach each other', async () => {
    const owners = ownersOf([a, b, c]).map((one) => ({ ...one, seats: one.seats.slice(1) }));
    await using dialling = await OwnerCluster.start(
      { ...b, card: { ...b.card, seats: b.card.seats.slice(1) } },
      folder,
    );
    await succeeds(dialling, 'init ward --owner b');
    await offer({ owners, models: [{ ...MODEL, spec: AGREED }] });
    expect((await dialling.murmur('sign ward.json --yes')).err).toContain('No owner of this agreement has an address');
    expect(dialling.network?.spec.approved).toBeUndefined();
  });

  it('signs nothing without a yes', async () => {
    await offer({});
    expect(await ours.murmur('sign ward.json', 'no')).toMatchObject({ code: 1 });
    expect(await ours.murmur('sign ward.json')).toMatchObject({ code: 2 });
    expect(ours.network?.spec.approved).toBeUndefined();
  });

  const withSpec = (spec: object) => ({ models: [{ ...MODEL, spec: { ...MODEL.spec, ...spec } }] });
  const wide = { layers: [30_000_000, 2].map((units) => ({ class_name: 'Dense', config: { units } })) };
  it.each([
    ['data.source.configMap', withSpec({ data: { ...SPEC.data, source: { configMap: { name: 'ours' } } } })],
    ['weights', withSpec({ architecture: wide })],
    ['than your card', { owners: [{ ...a.card, seats: c.card.seats, weight: 1 }, ...ownersOf([b])] }],
    ['does not list our authority', { owners: ownersOf([b, c]) }],
  ])('refuses to sign with "%s"', async (words, change) => {
    await offer(change);
    expect(await ours.murmur('sign ward.json --yes')).toMatchObject({ code: 1, err: expect.stringContaining(words) });
    expect(ours.network?.spec.approved).toBeUndefined();
  });

  it("lets none of another owner's control characters reach the terminal", async () => {
    await offer(withSpec({ data: { ...SPEC.data, label: 'y\u001b[2J\n\u202e' } }));
    expect((await ours.murmur('sign ward.json', 'no')).err).toContain('label y\\u{1b}[2J\\u{a}\\u{202e}\n');
  });

  it('neither joins nor gives the last signature while the network has other Models', async () => {
    ours.models = [{ metadata: { name: 'digits' }, spec: { network: 'ward' } }];
    const refused = { code: 1, err: expect.stringContaining('kubectl delete model digits') };
    await write('ward.json', encodeAgreements([await signed(first(a, b), b)]));
    expect(await ours.murmur('sign ward.json --yes')).toMatchObject(refused);
    await write('ward.json', encodeAgreements([await signed(first(a, b), a, b)]));
    expect(await ours.murmur('join ward.json')).toMatchObject(refused);
  });

  it('stops waiting for an operator that is down', async () => {
    await offer({});
    ours.isOperatorDown = true;
    expect((await ours.murmur('sign ward.json --yes --timeout 1s')).code).toBe(3);
  });

  it('replaces no file with other content', async () => {
    await write('notes.txt', 'mine');
    expect((await ours.murmur('init ward --owner a --out notes.txt')).code).toBe(1);
    expect(await readFile(join(folder, 'notes.txt'), 'utf8')).toBe('mine');
  });
});

describe('a network in force', () => {
  beforeEach(async () => {
    await succeeds(theirs, 'init ward --owner b');
    const record = [await signed(first(a, b), a, b)];
    for (const cluster of [ours, theirs]) cluster.record = record;
  });

  it('changes a model without a file, and keeps its uid', async () => {
    await writeModel({ ...SPEC, learning: { batchSize: 8 } });
    await succeeds(ours, 'propose --model model.yaml --yes');
    await theirs.reconcile(ours);
    const change = 'model sepsis: learning.batchSize was 32, and becomes 8';
    expect((await succeeds(theirs, 'status')).out).toContain(change);
    expect((await succeeds(theirs, 'approve', 'yes')).err).toContain(change);
    expect(currentOf(theirs)).toMatchObject({ number: 2, models: [{ uid: MODEL.uid }] });
  });

  it('starts a model again whose architecture changes', async () => {
    await writeModel({ ...SPEC, architecture: { preset: 'logistic' } });
    expect((await succeeds(ours, 'propose --model model.yaml --yes')).err).toContain('model sepsis starts again');
  });

  it('adds an owner by file', async () => {
    await using added = await OwnerCluster.start(c, folder);
    await succeeds(added, 'init ward --owner c');
    expect((await ours.murmur('propose c.json --network ward --yes')).err).toContain('only as a file');
    expect((await ours.murmur('propose --factor b=0.2')).err).toContain('from 0.25 to 1');
    await succeeds(ours, 'propose c.json --network ward --weight c=2 --factor a=1 --factor b=0.55 --out next.json');
    for (const cluster of [added, ours, theirs]) await succeeds(cluster, 'sign next.json --yes');
    await succeeds(added, 'join next.json');
    expect(currentOf(added)?.owners.map(({ owner, weight }) => owner + weight)).toEqual(['a1', 'b1', 'c2']);
    expect(currentOf(added)?.owners.map(({ factor }) => factor)).toEqual([undefined, 55, undefined]);
  });

  it('lets an owner leave', async () => {
    expect((await succeeds(ours, 'leave --yes')).out).toContain('kubectl delete networks.murmuration.dev ward');
    await theirs.reconcile(ours);
    await succeeds(theirs, 'approve --yes');
    expect(currentOf(theirs)?.owners).toEqual(ownersOf([b]));
  });

  it('blocks another owner, and undoes that', async () => {
    expect((await ours.murmur('block a')).code).toBe(2);
    await succeeds(ours, 'block b');
    expect(ours.network?.spec.blocked).toEqual(['b']);
    await succeeds(ours, 'block b --undo');
    expect(ours.network?.spec.blocked).toBeUndefined();
  });

  it('shows the figures of the best version, and points out an owner at which it is useless', async () => {
    const bestVersion = { cid: 'bafy', age: 1500, metrics: { accuracy: '0.2', auc: '0.1' } };
    const models = [{ name: 'sepsis', metrics: { accuracy: '0.733' }, bestVersion }];
    ours.network = { ...ours.network!, status: { owners: [{ name: 'b', weight: 1, seats: 1, connected: 1, models }] } };
    expect((await succeeds(ours, 'status')).out).toContain(
      'accuracy 0.200, AUC 0.100, version 1500: worse than guessing',
    );
    Object.assign(bestVersion, {
      rows: 30,
      low: { accuracy: '0.08', auc: '0' },
      high: { accuracy: '0.4', auc: '0.25' },
    });
    expect((await succeeds(ours, 'status')).out).toContain(
      'accuracy 0.200 (0.080 to 0.400), AUC 0.100 (0.000 to 0.250), version 1500 on 30 rows: worse than guessing',
    );
  });

  it('shows the owners with their results, and writes the record', async () => {
    const models = [{ name: 'sepsis', metrics: { accuracy: '0.95' }, alone: { accuracy: '0.81' } }];
    const owners = [{ name: 'b', weight: 1, seats: 3, connected: 2, lastContact: '2026-11-21T11:58:00Z', models }];
    ours.network = { ...ours.network!, status: { owners } };
    const { out } = await succeeds(ours, 'status --out record.json');
    expect(out).toMatch(/\nb +2\/3 +1 +2 min ago +accuracy 0\.950 \(alone 0\.810\), in training\n/);
    expect(await readFile(join(folder, 'record.json'), 'utf8')).toBe(encodeAgreements(ours.record));
  });
});
