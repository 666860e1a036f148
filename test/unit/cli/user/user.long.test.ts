import { readFileSync } from 'node:fs';
import { chmod, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Connected, connect, type Round, User } from '../../../../src/client/user/library.ts';
import { readTable } from '../../../../src/ml/data/index.ts';
import type { Member } from '../../../../src/network/membership/index.ts';
import { digits, eventually, Flock } from '../../validator/flock.ts';
import { FakeCluster } from '../pull/fake-cluster.ts';

/** What docs/guides/users.md says to type. */
const lines = readFileSync(new URL('../../../../docs/guides/users.md', import.meta.url), 'utf8')
  .split('\n')
  .flatMap((line) => /^\$ \.\/murmur (user .*)$/.exec(line)?.[1] ?? [])
  .map((line) => line.split(' '));

const model = digits({
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', users: {} },
  learning: { waitMilliseconds: 3000 },
  versions: { everyAge: 100_000, minimumVoters: 1 },
});
let flock: Flock;
let cluster: FakeCluster;
let validators: readonly Member[];
/** Members that the entry asked for. */
let people: Member[] = [];
/** Whether the operator heeds entries. */
let isHeeded = true;

beforeAll(async () => {
  flock = await Flock.make();
  const birds = await Promise.all(['flock-0'].map((name) => flock.hatch(name)));
  // Addresses at which nobody is from here, as those of pods are: the way leads through the API server alone.
  const ports = new Map(birds.map(({ name, member }) => [name, Number(member.addresses[0]!.split('/').at(-1))]));
  validators = birds.map(({ member }, i) => ({ ...member, addresses: [`/ip4/127.0.0.1/tcp/${i + 1}`] }));
  await flock.charter(validators, [model]);
  await Promise.all(birds.map((bird) => flock.start(bird)));
  await eventually('all to learn', 60, async () => {
    const seen = await Promise.all(birds.map(({ name }) => flock.status(name)));
    return seen.every(({ models }) => models[0]?.age > 0) || undefined;
  });
  cluster = await FakeCluster.start({
    pods: () => new Map([...flock.birds].map(([name, { running }]) => [name, running])),
    ports: () => ports,
    models: () => [{ name: 'digits', uid: model.uid, spec: model.spec }],
    charter: flock.charterFile,
    authority: flock.authority,
    onEntry: async (data) => {
      if (!isHeeded) return;
      people = data === undefined ? [] : [memberOf(data)];
      await flock.charter([...validators, ...people], [model]);
    },
  });
  cluster.io = { wait: (milliseconds, signal) => sleep(Math.min(milliseconds, 200), undefined, { signal }) };
  const stored = readFileSync(new URL('../../../../data/digits.csv.gz', import.meta.url));
  const table = await readTable(stored, 'digits', { format: 'csv', label: 'last', classes: 10 });
  const rows = Array.from({ length: 60 }, (_, i) => [...table.read(Int32Array.of(i)), table.labels[i]]);
  await writeFile(join(cluster.folder, 'mine.csv'), rows.map((row) => row.join(',')).join('\n'));
});
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  await flock?.[Symbol.asyncDispose]();
});

const memberOf = ({ peerId = '', name = '', notAfter = '' }: Readonly<Record<string, string>>): Member => ({
  peerId,
  name,
  stakeKey: '',
  weight: 0,
  role: 'user',
  notAfter: Math.floor(Date.parse(notAfter) / 1000),
  addresses: [],
});
/** One round with sixty rows. */
async function roundOf(network: Connected): Promise<Round> {
  const data = new Uint8Array(await readFile(join(cluster.folder, 'mine.csv')));
  const user = await User.open({ ...network, share: 'data', to: 1, data, file: 'mine.csv' });
  try {
    return await user.round(AbortSignal.timeout(60_000));
  } finally {
    await user.close();
  }
}
const keyFile = () => join(cluster.folder, '.config', 'murmuration', 'user.key');
const rowsHeld = async (): Promise<number[]> =>
  Promise.all(['flock-0'].map(async (name) => (await flock.status(name)).models[0].userRows));

describe('murmur user', () => {
  it('joins with an identity of its own, reaches validators through the API server, and sends what it shares', async () => {
    const end = await cluster.murmur('user', 'join', 'digits', '--data', 'mine.csv', '--rounds', '1', '-o', 'json');
    expect(end, end.err).toMatchObject({ code: 0 });
    expect(end.err).toMatch(/^Created your key in .*\nYou joined network default as 12D3KooW\S+, until /);
    const { rounds, ...about } = JSON.parse(end.out);
    expect(about).toMatchObject({ kind: 'UserJoined', model: 'digits', network: 'default', peerId: people[0]!.peerId });
    expect(rounds).toHaveLength(1);
    expect(rounds[0]).toMatchObject({ rows: 60, found: 1, own: { loss: expect.any(Number) } });
    for (const sent of rounds[0].sent)
      expect(sent).toMatchObject({ data: { rows: 60, until: expect.any(Number) }, model: { accepted: true } });
    expect(await rowsHeld()).toEqual([60]);
    expect((await stat(keyFile())).mode & 0o777).toBe(0o600);
    expect(people[0]!.notAfter - Date.now() / 1000).toBeGreaterThan(86_000);
  });

  it('leaves: its rows are forgotten, and it is a member no more', async () => {
    const end = await cluster.murmur('user', 'leave', 'digits');
    expect(end).toMatchObject({ code: 0, err: '' });
    expect(end.out).toContain('flock-0 deleted 60 rows of yours.\n');
    expect(end.out).toContain('You left network default');
    expect(people).toEqual([]);
    expect(await rowsHeld()).toEqual([0]);
    expect((await cluster.murmur('user', 'leave', 'digits')).code).toBe(0);
  });

  it('prints how to leave with all flags that led here, and that works', async () => {
    const there = ['--identity', 'my keys/me.key', '--kubeconfig', join(cluster.folder, 'kubeconfig')];
    const end = await cluster.murmur('user', 'join', 'digits', '--data', 'mine.csv', '--share', 'data', ...there);
    expect(end, end.err).toMatchObject({ code: 0 });
    const [, line = ''] = /^To have validators delete your rows now: murmur (.*)$/m.exec(end.out) ?? [];
    expect(line).toBe(`user leave digits -n test --kubeconfig ${there[3]} --identity 'my keys/me.key'`);
    const words = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, inQuotes]) => inQuotes ?? word);
    const left = await cluster.murmur(...words);
    expect(left, left.err).toMatchObject({ code: 0 });
    expect(left.out).toContain('flock-0 deleted 60 rows of yours.\n');
  });

  it('leaves neither key nor membership behind where it is refused', async () => {
    await writeFile(join(cluster.folder, 'narrow.csv'), '1,2,3\n4,5,6\n');
    const before = people;
    for (const words of [
      ['letters', '--data', 'mine.csv'],
      ['digits', '--data', 'narrow.csv'],
      ['digits', '--data', 'mine.csv', '--name', 'Jane Doe'],
      ['digits', '--data', 'mine.csv', '--authority', 'me'],
    ]) {
      const end = await cluster.murmur('user', 'join', ...words, '--identity', 'refused.key');
      expect(end, end.err).toMatchObject({ code: 2, out: '' });
      await expect(stat(join(cluster.folder, 'refused.key'))).rejects.toThrow('ENOENT');
    }
    expect(people.filter(({ peerId }) => !before.some((one) => one.peerId === peerId))).toEqual([]);
  });

  it('invites a user who needs no access to the cluster', async () => {
    const [member] = flock.birds.get('flock-0')!.member.addresses;
    const words = [
      'user',
      'invite',
      'digits',
      '--out',
      'guest.json',
      '--name',
      'jane',
      '--address',
      `flock-0=${member}`,
    ];
    const end = await cluster.murmur(...words);
    expect(end, end.err).toMatchObject({ code: 0, err: '' });
    const file = join(cluster.folder, 'guest.json');
    expect((await stat(file)).mode & 0o777).toBe(0o600);
    const invitation = await readFile(file, 'utf8');
    expect(end.out).not.toContain(JSON.parse(invitation).identity);
    await using network = await connect({ invitation });
    expect(network).toMatchObject({ network: 'test/default', model: 'digits', overlay: { peerId: people[0]!.peerId } });
    expect(await roundOf(network)).toMatchObject({ sent: [{ validator: 'flock-0', data: { rows: 60 } }] });
    // Never written over, and nobody is let in for it.
    const before = people;
    expect(await cluster.murmur(...words)).toMatchObject({ code: 1, out: '' });
    expect(people.filter(({ peerId }) => peerId !== before[0]!.peerId)).toEqual([]);
  });

  it('is a library for programs that have a kubeconfig', async () => {
    const [kubeconfig, identity] = ['kubeconfig', 'program.key'].map((name) => join(cluster.folder, name));
    await using network = await connect({ model: 'digits', kubeconfig: kubeconfig!, identity: identity! });
    expect(await roundOf(network)).toMatchObject({ sent: [{ validator: 'flock-0', data: { rows: 60 } }] });
    const refused = connect({ model: 'letters', kubeconfig: kubeconfig! });
    await expect(refused).rejects.toThrow('There is no model "letters" in namespace test. Choose one of: digits.');
    await expect(refused).rejects.toMatchObject({ name: 'UserError', reason: 'cluster' });
  });

  it('does what docs/guides/users.md says', async () => {
    expect(lines.length).toBeGreaterThan(2);
    for (const words of lines) {
      // One round shows it as well as ten.
      const fewer = words[1] === 'join' && !words.includes('--rounds') ? ['--rounds', '1'] : [];
      const end = await cluster.murmur(...words, ...fewer);
      expect(end, `${words.join(' ')}: ${end.err}`).toMatchObject({ code: 0 });
    }
  });

  it('says what is wrong before anything is sent', async () => {
    await writeFile(join(cluster.folder, 'narrow.csv'), '1,2,3\n4,5,6\n');
    const narrow = await cluster.murmur('user', 'join', 'digits', '--data', 'narrow.csv');
    expect(narrow).toMatchObject({ code: 2, out: '' });
    expect(narrow.err).toContain('narrow.csv has 2 feature columns, model digits takes 64.');
    await writeFile(join(cluster.folder, 'word.csv'), Buffer.from('\ufeff1,2,3\r\n4,five,6\r\n', 'utf16le'));
    const word = await cluster.murmur('user', 'join', 'digits', '--data', 'word.csv');
    expect(word).toMatchObject({ code: 2 });
    expect(word.err).toContain('Row 2 of word.csv has "five" in column 2');
    expect(await cluster.murmur('user', 'join', 'digits', '--data', 'gone.csv')).toMatchObject({ code: 2 });
    expect(await rowsHeld()).toEqual([0]);
  });

  it('uses no key that others may read', async () => {
    await chmod(keyFile(), 0o644);
    const end = await cluster.murmur('user', 'join', 'digits', '--data', 'mine.csv');
    expect(end).toMatchObject({ code: 1, out: '' });
    expect(end.err).toContain('can be read by other users');
    await chmod(keyFile(), 0o600);
  });

  it('gives up where nobody lets it in', async () => {
    isHeeded = false;
    let passed = 0;
    const wait = async (milliseconds: number) => {
      passed += milliseconds;
    };
    cluster.io = { now: () => Date.now() + passed, wait };
    const end = await cluster.murmur('user', 'join', 'digits', '--data', 'mine.csv', '--identity', 'another.key');
    isHeeded = true;
    expect(end).toMatchObject({ code: 3, out: '' });
    expect(end.err).toContain('The operator did not add the membership in network default within 60 s');
    expect(await readFile(join(cluster.folder, 'another.key'))).toHaveLength(68);
  });
});
