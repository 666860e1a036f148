import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { generateStakeKey, publicKeyOf } from '../../../src/network/trust/index.ts';
import { fakeIo } from '../../unit/cli/fake-io.ts';
import { apiServer, type TestApi } from '../harness.ts';

let api: TestApi;
let folder: string;
let namespace: string;

beforeAll(async () => {
  api = apiServer();
});
beforeEach(async () => {
  namespace = await api.namespace('keys');
  folder = await mkdtemp(join(tmpdir(), 'murmur-keys-'));
});
afterAll(async () => {
  await api.close();
  await rm(folder, { recursive: true, force: true });
});

/** Runs a `murmur` command. @param passwords what is typed when it asks */
async function murmur(words: readonly string[], passwords: readonly string[] = []) {
  const typed = [...passwords];
  const io = fakeIo({
    env: { KUBECONFIG: api.kubeconfig, HOME: folder },
    folder,
    askHidden: async () => typed.shift() ?? '',
  });
  const code = await run([...words, '-n', namespace], io);
  return { code, out: io.written.out(), err: io.written.err() };
}

/** A ValidatorNode with a stake key, as the operator leaves it. */
async function validator(name: string, key: Uint8Array): Promise<void> {
  const nodes = `/apis/murmuration.dev/v1alpha1/namespaces/${namespace}/validatornodes`;
  const kind = { apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorNode' };
  await api.call('POST', nodes, { ...kind, metadata: { name }, spec: {} });
  const stake = { publicKey: publicKeyOf(key), reserved: true };
  await api.call('PATCH', `${nodes}/${name}/status`, { status: { stake } }, 'application/merge-patch+json');
  const data = { 'stake.key': Buffer.from(key).toString('base64') };
  await api.call('POST', `/api/v1/namespaces/${namespace}/secrets`, { metadata: { name: `${name}-stake` }, data });
}

const secret = async (name: string): Promise<Readonly<Record<string, string>> | undefined> =>
  (await api.call('GET', `/api/v1/namespaces/${namespace}/secrets/${name}`)).body.data;

describe('murmur key', () => {
  it('lists the keys of validators without reading Secrets', async () => {
    const key = generateStakeKey();
    await validator('flock-0', key);
    const { code, out } = await murmur(['key', 'list']);
    expect(code).toBe(0);
    expect(out).toMatch(new RegExp(`flock-0 +stake +flock-0-stake +yes +${publicKeyOf(key)}`));
    expect(JSON.parse((await murmur(['key', 'list', '-o', 'json'])).out)).toMatchObject({
      kind: 'KeyList',
      keys: [{ validator: 'flock-0', key: 'stake', address: expect.stringMatching(/^0x[0-9a-f]{40}$/) }, {}],
    });
  });

  it('exports a stake key with a password, and imports it again', async () => {
    const key = generateStakeKey();
    await validator('flock-0', key);
    const exported = await murmur(['key', 'export', 'flock-0', '--out', 'key.json'], ['open', 'open']);
    expect(exported).toMatchObject({ code: 0, out: '' });
    const text = await readFile(join(folder, 'key.json'), 'utf8');
    expect(text + exported.err).not.toContain(Buffer.from(key).toString('hex'));
    expect((await stat(join(folder, 'key.json'))).mode & 0o777).toBe(0o600);

    const wrong = await murmur(['key', 'import', 'key.json', '--secret', 'mine'], ['shut']);
    expect(wrong.err).toContain('the password is wrong');
    await writeFile(join(folder, 'password'), 'open\nsecond line');
    const imported = await murmur(['key', 'import', 'key.json', '--secret', 'mine', '--password-file', 'password']);
    expect(imported.out).toContain('ValidatorNode flock-0 uses this key now');
    expect((await secret('mine'))?.['stake.key']).toBe(Buffer.from(key).toString('base64'));
  });

  it('imports never over another Secret', async () => {
    await writeFile(join(folder, 'a.hex'), Buffer.from(generateStakeKey()).toString('hex'));
    await writeFile(join(folder, 'b.hex'), Buffer.from(generateStakeKey()).toString('hex'));
    expect((await murmur(['key', 'import', 'a.hex', '--secret', 'mine'])).out).toContain('Created Secret mine');
    const before = await secret('mine');
    expect((await murmur(['key', 'import', 'a.hex', '--secret', 'mine'])).out).toContain('Nothing to do');
    expect(await murmur(['key', 'import', 'b.hex', '--secret', 'mine'])).toMatchObject({
      code: 1,
      err: expect.stringContaining('already exists and has something else'),
    });
    expect(await secret('mine')).toEqual(before);
  });

  it('says what is wrong', async () => {
    const missing = await murmur(['key', 'export', 'nobody', '--out', '-']);
    expect(missing.err).toContain(`Namespace ${namespace} has no ValidatorNode nobody.`);
    expect(await murmur(['key', 'export', '--key', 'stake', '--out', '-'])).toMatchObject({ code: 2 });
    await validator('flock-0', generateStakeKey());
    const differ = await murmur(['key', 'export', 'flock-0', '--out', 'x.json'], ['one', 'two']);
    expect(differ.err).toContain('The two passwords differ.');
  });
});
