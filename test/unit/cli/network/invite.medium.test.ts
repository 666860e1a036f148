import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { withValue } from '../../../../src/api/index.ts';
import { a, b } from '../../network/joint/owners.ts';
import { OwnerCluster } from './owner-cluster.ts';

const INVITE = 'invite a.csv --name ward --owner a --address a.example:30401 --yes';
const ACCEPT = 'accept ward-invitation.json b.csv --owner b';
let folder: string;
let ours: OwnerCluster;
let theirs: OwnerCluster;
let invitation: Record<string, unknown>;
let rows: string;
const read = (name: string) => readFile(join(folder, name), 'utf8');
const write = (name: string, text: string) => writeFile(join(folder, name), text);
const invite = (path: string, value: unknown) =>
  write('ward-invitation.json', JSON.stringify(withValue(invitation, path, value)));

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmur-invite-'));
  rows = await readFile('samples/own-data/ward-a.csv', 'utf8');
  // A small table gets no quantiles.
  const more = Array.from(
    { length: 2000 },
    (_, at) => `${20 + (at % 61)},${50 + (at % 53)},never,${at % 3 ? 'home' : 'admitted'}\n`,
  );
  await write('a.csv', rows + more.join(''));
  ours = await OwnerCluster.start(a, folder, []);
  const { code, err } = await ours.murmur(INVITE);
  expect(code, err).toBe(0);
  invitation = JSON.parse(await read('ward-invitation.json'));
});
beforeEach(async () => {
  theirs = await OwnerCluster.start(b, folder, []);
  await write('ward-invitation.json', JSON.stringify(invitation));
  await write('b.csv', `${rows}${'40,70,pipe,home\n'.repeat(10)}41,71,snuff,home\n42,,never,home\n`);
});
afterEach(() => theirs[Symbol.asyncDispose]());
afterAll(async () => {
  await ours[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

it("shows the second owner's frequent categories to both before they sign, and keeps its rare ones private", async () => {
  const accepted = await theirs.murmur(ACCEPT, 'yes');
  const declined = await ours.murmur('train ward-agreement.json a.csv', ['yes', 'no']);
  for (const { err } of [accepted, declined]) expect(err).toMatch(/bins \(quantiles\).*never, pipe.*Type yes to sign/s);
  expect(await read('ward-agreement.json')).not.toContain('snuff');
  expect(ours.network?.spec.approved).toBeUndefined();
});

it('adds a class that only the second owner has, once that owner names it', async () => {
  await write('b.csv', `${rows}${'40,70,never,moved\n'.repeat(10)}`);
  const refused = await theirs.murmur(ACCEPT, 'yes');
  expect(refused.code).toBe(1);
  expect(refused.err).toContain('--add-classes NAME');
  const accepted = await theirs.murmur(`${ACCEPT} --add-classes moved`, 'yes');
  expect(accepted.code, accepted.err).toBe(0);
  const declined = await ours.murmur('train ward-agreement.json a.csv', ['yes', 'no']);
  expect(declined.err).toMatch(/has no row of these classes: moved.*moved.*Type yes to sign/s);
});

it('adds nothing to the schema of a private Model', async () => {
  const data = {
    partition: 'own',
    label: 'outcome',
    missing: 'drop',
    schema: { columns: [{ name: 'smoker', categories: ['never', 'daily'] }], classes: ['home', 'admitted'] },
  };
  const spec = {
    architecture: { preset: 'mlp' },
    data: { ...data, source: { url: 'https://a.example/public.csv' }, sha256: '1'.repeat(64) },
    learning: { privacy: { epsilon: '3', delta: '0.00001' } },
  };
  // Not even an invitation that asks for statistics gets any.
  await write(
    'ward-invitation.json',
    JSON.stringify({ ...withValue(invitation, 'model.spec', spec), profile: { columns: [] } }),
  );
  const { code, err } = await theirs.murmur(ACCEPT, 'yes');
  expect(code, err).toBe(0);
  expect(await read('ward-agreement.json')).not.toMatch(/pipe|"b","profile"/);
});

it('invites to a private Model only if its public rows can be used', async () => {
  await using server = createServer((_, response) => response.end(rows)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const source = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/public.csv` };
  const invited = async (testRows: number, sha256 = createHash('sha256').update(rows).digest('hex')) => {
    const schema = { columns: [{ name: 'smoker', categories: ['never', 'daily'] }], classes: ['home', 'admitted'] };
    const data = {
      partition: 'own',
      label: 'outcome',
      missing: 'drop',
      minRows: 30,
      schema,
      source,
      sha256,
      split: { testRows },
    };
    const spec = { architecture: { preset: 'mlp' }, data, learning: { privacy: { epsilon: '3' } } };
    const model = { apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata: { name: 'ward' }, spec };
    await write('model.yaml', JSON.stringify(model));
    return theirs.murmur(
      'invite b.csv --model model.yaml --owner b --address b.example:30401 --out private.json --yes',
    );
  };
  expect(await invited(5000)).toMatchObject({ code: 1, err: expect.stringContaining('testRows is 5000') });
  expect(await invited(20, '1'.repeat(64))).toMatchObject({ code: 1, err: expect.stringContaining('sha256') });
  const { code, err } = await invited(20);
  expect(code, err).toBe(0);
  expect(err).toMatch(/for 1.?000 steps/);
  await server[Symbol.asyncDispose]();
  server.listen(0, '127.0.0.1');
  expect(await invited(5000)).toMatchObject({ code: 0, err: expect.stringContaining('were not checked') });
});

it('makes the same agreement when both owners repeat their commands', async () => {
  const { out } = await theirs.murmur(ACCEPT, 'yes');
  await chmod(join(folder, 'ward-agreement.json'), 0o640);
  await ours.murmur(INVITE);
  expect(await theirs.murmur(ACCEPT, 'yes')).toMatchObject({ code: 0, out });
  expect((await stat(join(folder, 'ward-agreement.json'))).mode & 0o777).toBe(0o640);
});

it('does not sign an answer that changes the Model, even with --yes', async () => {
  await invite('model.spec.learning.localSteps', 1);
  await theirs.murmur(ACCEPT, 'yes');
  expect((await ours.murmur('train ward-agreement.json a.csv --yes')).err).toMatch(/localSteps was \d+, and becomes 1/);
  expect(ours.network?.spec.approved).toBeUndefined();
});

it('waits for the signature of the other owner, and then has it in its file', async () => {
  await theirs.murmur(ACCEPT, 'yes');
  await write('mine.json', await read('ward-agreement.json'));
  await using inviter = await OwnerCluster.start(a, folder, []);
  await inviter.murmur(INVITE);
  await inviter.murmur('sign ward-agreement.json --yes');
  theirs.connected = [inviter];
  const { err } = await theirs.murmur('train mine.json b.csv --yes');
  expect(err).toMatch(/waiting until these run murmur network train: a\..*all owners have signed/s);
  expect(Object.keys(JSON.parse(await read('mine.json')).agreements[0].signatures)).toHaveLength(2);
});

it('removes its fleet and Network if the owner does not sign', async () => {
  expect((await theirs.murmur(ACCEPT, ['yes', 'no'])).err).toContain('Nothing was signed');
  expect([theirs.fleet, theirs.network]).toEqual([undefined, undefined]);
});

it('takes an owner that lacks a class only in common rounds, and says so', async () => {
  await write('b.csv', rows.replaceAll('admitted', 'home'));
  await invite('model.spec.learning.commonRounds', undefined);
  expect((await theirs.murmur(ACCEPT, 'yes')).err).toMatch(/these classes: admitted.*learning\.commonRounds/s);
  expect([theirs.fleet, theirs.network]).toEqual([undefined, undefined]);
  await invite('model.spec.learning.commonRounds', {});
  const { code, err } = await theirs.murmur(ACCEPT, 'yes');
  expect(code, err).toBe(0);
  expect(err).toContain('no row of these classes: admitted. The model learns them from other owners');
});

it.each<[string, () => unknown, string?]>([
  ['pulse', () => write('b.csv', rows.replace('pulse', 'rate'))],
  ['has to reach you', () => invite('card.seats', [{ ...a.card.seats[0], addresses: [] }])],
  ['backup is not part of', () => invite('model.spec.backup', { url: 's3://lake/ward' })],
  ['murmur network invite', () => write('ward-invitation.json', rows)],
  ['the Model ward uses it', () => Object.assign(theirs, { models: [{ metadata: { name: 'ward' }, spec: {} }] })],
  ['30000 to 32767', () => undefined, ' --address b.example:80'],
])('creates nothing when it refuses with "%s"', async (words, prepare, flags = '') => {
  await prepare();
  expect((await theirs.murmur(ACCEPT + flags, 'yes')).err).toContain(words);
  expect([theirs.fleet, theirs.network]).toEqual([undefined, undefined]);
});

it('offers common rounds, and shows the largest share and what the others see', async () => {
  expect(invitation).toHaveProperty('model.spec.learning.commonRounds', {});
  await invite('model.spec.learning.commonRounds.maxShare', '0.7');
  expect((await theirs.murmur(ACCEPT, 'yes')).err).toMatch(
    /at most 70 % for one.*others see .*number of rows.*losses/s,
  );
});
