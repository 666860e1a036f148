import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { encodeAccusation, type FalseClaim } from '../../../../src/network/audit/index.ts';
import { parseIdentity } from '../../../../src/network/membership/index.ts';
import { patient } from '../../../time-limits.ts';
import { FakeCluster } from '../../cli/pull/fake-cluster.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { Consortium, JOINT_ID } from '../joint/consortium.ts';
import { accuse, falsified, forgedAnswer, MODEL, type Signer, trainOnce } from './fixtures.ts';

type Egg = Awaited<ReturnType<Flock['hatch']>>;
const options = { timeout: patient(120_000) };

const signerOf = ({ identity, member }: Egg): Signer => ({
  identity: parseIdentity(identity),
  stakeKey: member.stakeKey,
});

/** A validator that runs honestly has signed this too. So nobody finds it in an audit, and all must get it from others. */
async function falseClaimOf(bird: Egg, network: string): Promise<FalseClaim> {
  const { learner, update } = await trainOnce(bird.member.peerId);
  await learner.close();
  return accuse(signerOf(bird), falsified(update), { network });
}

const ask = (flock: Flock, name: string, path: string, init?: RequestInit) =>
  fetch(`${flock.birds.get(name)?.running.url}${path}`, init);

const convictedBy = async (flock: Flock, name: string): Promise<string[]> => {
  const { convictions } = (await (await ask(flock, name, '/v1/evidence')).json()) as { convictions: Egg['member'][] };
  return convictions.map(({ stakeKey }) => stakeKey);
};

const untilConvicted = (flock: Flock, name: string, { member }: Egg) =>
  eventually(
    `${name} to convict`,
    60,
    async () => (await convictedBy(flock, name)).includes(member.stakeKey) || undefined,
  );

const post = (flock: Flock, name: string, body: string) =>
  ask(flock, name, '/v1/evidence', { method: 'POST', headers: { 'content-type': 'application/json' }, body });

/** Submits until the validator has loaded the model. */
const submit = (flock: Flock, name: string, accusation: FalseClaim) =>
  eventually(`${name} to accept the evidence`, 60, async () => {
    const body = JSON.stringify({ accusation: Buffer.from(encodeAccusation(accusation)).toString('base64') });
    return ((await (await post(flock, name, body)).json()) as { finding?: string }).finding === 'proven' || undefined;
  });

/** Waits for a version that was proposed from now on. */
async function certifiesAgain(flock: Flock, name: string): Promise<void> {
  const { age } = (await flock.status(name)).models[0];
  await eventually(
    'a new version',
    90,
    async () => (await flock.status(name)).models[0].certified?.age > age || undefined,
  );
}

const metric = async (flock: Flock, name: string, line: RegExp): Promise<number> =>
  [...(await (await ask(flock, name, '/metrics')).text()).matchAll(line)].reduce((sum, [, n]) => sum + Number(n), 0);
const merges = (flock: Flock, name: string) =>
  metric(flock, name, /^murmuration_\w*exchanges_total\{.*direction="in".*\} (\d+)$/gm);

/** Waits until a validator has sent some models, and received some. */
async function exchanges(flock: Flock, name: string): Promise<void> {
  const sent = () =>
    metric(flock, name, /^murmuration_\w*exchanges_total\{.*direction="out",outcome="ok".*\} (\d+)$/gm);
  const [sentBefore, mergedBefore] = [await sent(), await merges(flock, name)];
  await eventually(`${name} to exchange models`, 60, async () => {
    return ((await sent()) > sentBefore + 3 && (await merges(flock, name)) > mergedBefore + 3) || undefined;
  });
}

it('a conviction reaches all validators, and outlasts a restart and a new spec', options, async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  const [first, , guilty] = birds as [Egg, Egg, Egg];
  const members = birds.map(({ member }) => member);
  await flock.charter(members, [MODEL]);
  const [accusation] = await Promise.all([
    falseClaimOf(guilty, 'test/default'),
    ...birds.map((one) => flock.start(one)),
  ]);
  await submit(flock, 'flock-0', accusation);
  for (const name of ['flock-1', 'flock-2']) await untilConvicted(flock, name, guilty);
  // A third is guilty, so its vote is still needed.
  await certifiesAgain(flock, 'flock-0');

  await Promise.all(['flock-0', 'flock-1'].map((name) => flock.stop(name)));
  const changed = digits({ architecture: { preset: 'logistic' }, learning: { waitMilliseconds: 100 } });
  await flock.charter(members, [{ ...changed, generation: 2 }]);
  await flock.start(first);
  expect(await convictedBy(flock, 'flock-0')).toEqual([guilty.member.stakeKey]);
  await exchanges(flock, 'flock-2');
  expect(await merges(flock, 'flock-0')).toBe(0);
});

it(
  'each owner convicts a seat by itself, shows the proof, stops merging its models, and certifies with its vote',
  options,
  async () => {
    await using consortium = new Consortium({
      ...MODEL,
      spec: { ...MODEL.spec, versions: { ...MODEL.spec.versions, minimumVoters: 2 } },
    });
    const a = await consortium.owner('a', 'exposed', ['', '']);
    const b = await consortium.owner('b', 'dials', ['']);
    await consortium.agree([a, b]);
    const [guilty] = b.birds;
    const [accusation] = await Promise.all([falseClaimOf(guilty, JOINT_ID), consortium.start(a), consortium.start(b)]);

    await submit(b.flock, 'flock-b0', accusation);
    for (const name of ['flock-a0', 'flock-a1']) await untilConvicted(a.flock, name, guilty);
    await eventually(
      'the operator to hear of it',
      30,
      async () => a.operator.reports.get('flock-a1')?.convictions?.[0],
    );
    await Promise.all([certifiesAgain(a.flock, 'flock-a0'), certifiesAgain(b.flock, 'flock-b0')]);

    await using cluster = await FakeCluster.start({
      pods: () => new Map([...a.flock.birds].map(([name, { running }]) => [name, running])),
      models: () => [MODEL],
      charter: a.flock.charterFile,
      authority: a.flock.authority,
    });
    const { convictions } = JSON.parse((await cluster.murmur('evidence', 'list', '-o', 'json')).out);
    expect(convictions).toMatchObject([{ reason: 'FalseClaim', model: 'digits', checkedBy: { length: 2 } }]);
    expect((await cluster.murmur('evidence', 'list')).out).toMatch(/FalseClaim +digits +2 of 2/);
    expect(await cluster.murmur('evidence', 'get', convictions[0].id, '--out', 'proof.json')).toMatchObject({
      code: 0,
    });
    const verified = await cluster.murmur('evidence', 'verify', 'proof.json');
    expect(verified).toMatchObject({ code: 0, out: expect.stringContaining(guilty.member.stakeKey) });
    expect(await cluster.murmur('evidence', 'submit', 'proof.json')).toMatchObject({ code: 0 });
    await writeFile(join(cluster.folder, 'answer'), encodeAccusation(forgedAnswer(signerOf(guilty), JOINT_ID)));
    const refused = await cluster.murmur('evidence', 'submit', 'answer');
    expect(refused).toMatchObject({ code: 2, err: expect.stringContaining('visible to all validators') });

    // Without the own validator, only the convicted seat sends models. Those that were waiting are merged first.
    await a.flock.stop('flock-a1');
    await exchanges(b.flock, 'flock-b0');
    const merged = await merges(a.flock, 'flock-a0');
    await exchanges(b.flock, 'flock-b0');
    expect(await merges(a.flock, 'flock-a0')).toBe(merged);
  },
);
