import { rmSync } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { exchangeAgreements } from '../../../../src/network/joint/index.ts';
import { encodeReport, jointAddress } from '../../../../src/network/overlay/index.ts';
import {
  encodeVotesMessage,
  parseStakeKey,
  StakeKey,
  verifyCertificate,
  voteDigest,
  voteMessage,
} from '../../../../src/network/trust/index.ts';
import { patients, WARD_DATA } from '../../ml/learning/wards.ts';
import { versionCid } from '../../network/trust/fixtures.ts';
import { report } from '../fixtures.ts';
import { digits, eventually } from '../flock.ts';
import { copyLive } from '../live-copy.ts';
import { type Traffic, tapTraffic, tracesOf } from '../traffic.ts';
import { Consortium, JOINT_ID, type Owner } from './consortium.ts';

const EVERY_AGE = 300;
const model = digits({
  architecture: { preset: 'logistic' },
  data: WARD_DATA,
  learning: { waitMilliseconds: 200, localSteps: 40, baseline: true },
  versions: { everyAge: EVERY_AGE },
  serving: { version: 'best' },
});
const FILES = [1, 2, 3, 4, 5].map(
  (seed) => `${patients(seed, 400, ['age', 'ward', 'outcome', 'secretname'])}30,secret-ward,ill,secret-patient\n`,
);

const consortium = new Consortium(model);
let traffic: Traffic;
let [a, b, c, d] = [] as unknown as [Owner, Owner, Owner, Owner];

/** The model on each validator of these owners. */
const statuses = (owners: readonly Owner[]) =>
  Promise.all(
    owners.flatMap(({ flock, birds }) => birds.map(async ({ name }) => (await flock.status(name)).models[0])),
  );

const newestHeight = (): number => Math.max(0, ...consortium.certificates.map(({ age }) => age));

/** Waits until all validators of these owners have a version above this height, and train and serve good models. */
async function goOn(owners: readonly Owner[], above = newestHeight()): Promise<void> {
  await eventually(`owners ${owners.map(({ name }) => name)} to certify a version above ${above}`, 90, async () => {
    const isWell = (await statuses(owners)).every(
      (one) =>
        one?.certified?.age > above &&
        one.accuracy > 0.8 &&
        one.best?.metrics?.accuracy > 0.85 &&
        one.serves?.startsWith('bafy'),
    );
    return isWell || undefined;
  });
}

/** Copies the folder of a running validator. It fails if a file is deleted meanwhile. */
function backUp(folder: string): void {
  rmSync(`${folder}.backup`, { recursive: true, force: true });
  copyLive(folder, `${folder}.backup`);
}

// The tests follow one another on one network, since starting validators takes most of the time.
describe('a joint network, in which b and c only dial', () => {
  beforeAll(async () => {
    traffic = tapTraffic();
    a = await consortium.owner('a', 'exposed', [FILES[0]!, FILES[1]!]);
    b = await consortium.owner('b', 'dials', [FILES[2]!]);
    c = await consortium.owner('c', 'dials', [FILES[3]!]);
    d = await consortium.owner('d', 'exposed', [FILES[4]!]);
    await Promise.all([a, b, c, d].map((owner) => consortium.start(owner)));
  });

  afterAll(async () => {
    traffic[Symbol.dispose]();
    await consortium[Symbol.asyncDispose]();
  });

  it('is formed by running validators, which learn and certify; those without a seat get the versions', async () => {
    await consortium.agree([a, b, c]);
    await goOn([a, b, c], 0);
    const certificate = await eventually('the operator of b to hear of a certificate', 60, async () =>
      consortium.certificates.find(({ heardBy }) => heardBy === 'b'),
    );
    expect(certificate.network).toBe(JOINT_ID);
    expect(verifyCertificate(certificate, [], { quorum: '1/1', minimumVoters: 3 }, consortium).ok).toBe(true);
  });

  it('tells an operator how the other owners are connected and how well they do', async () => {
    const owners = await eventually('b to report the metrics of both others', 30, async () => {
      const { owners } = b.operator.reports.get('flock-b0') ?? {};
      return owners?.every(({ models }) => models[0]?.alone !== undefined) ? owners : undefined;
    });
    expect(owners).toMatchObject([
      { name: 'a', connected: 1 },
      { name: 'c', connected: 0, lastContact: expect.any(Number), problem: expect.any(String) },
    ]);
    expect(a.operator.reports.get('flock-a1')).not.toHaveProperty('owners');
  });

  it('carries the records of operators to connected owners', async () => {
    const exchange = ({ operator, birds, name }: Owner) =>
      exchangeAgreements(operator.overlay, birds[0].member.peerId, `record of ${name}`);
    await Promise.all([a, b, c].map(exchange));
    const mail = await eventually('the records to arrive', 30, async () => {
      const all = await Promise.all([a, b].map(exchange));
      return all.flat().length === 3 ? all.map((texts) => texts.sort()) : undefined;
    });
    expect(mail).toEqual([['record of b', 'record of c'], ['record of a']]);
  });

  it('certifies with the seats of a successor, and keeps its versions', async () => {
    const [before] = await statuses([b]);
    await consortium.agree([a, b, c, d]);
    await goOn([a, b, c, d]);
    const isNew = (one: object) => 'set' in one && one.set === consortium.set.digest;
    await eventually('a certificate of the new set', 60, async () => consortium.certificates.find(isNew));
    expect((await statuses([b]))[0].best.age).toBeGreaterThanOrEqual(before.best.age);
  });

  it('goes on when an owner is restored from a backup, which then votes again while another is down', async () => {
    const { folder } = c.birds[0];
    await expect.poll(() => backUp(folder)).toBeUndefined();
    await goOn([c]);
    await c.flock.stop('flock-c0');
    await rm(folder, { recursive: true });
    await rename(`${folder}.backup`, folder);
    await consortium.start(c);
    await d.flock.stop('flock-d0');
    // The last votes of d can still complete a certificate.
    await goOn([a, b, c]);
    await goOn([a, b, c]);
  });

  it('goes on when an owner sends and proposes poisoned models', async () => {
    const { folder } = d.birds[0];
    const flipped = FILES[4]!.replace(/,(ill|well),/g, (_, label) => (label === 'ill' ? ',well,' : ',ill,'));
    await writeFile(path.join(folder, 'own.csv'), flipped);
    await consortium.start(d);
    await eventually(
      'd to learn the wrong labels',
      90,
      async () => (await statuses([d]))[0]?.accuracy > 0.7 || undefined,
    );
    await goOn([a, b, c]);
    const metrics = await (await fetch(`${b.flock.birds.get('flock-b0')!.running.url}/metrics`)).text();
    expect(metrics).toMatch(/direction="in",outcome="refused"\} [1-9]/);
    await d.flock.stop('flock-d0');
  });

  it('convicts an owner that votes twice, and goes on whatever it reports', async () => {
    const overlay = await consortium.script(d);
    const key = new StakeKey(parseStakeKey(await readFile(path.join(d.birds[0].folder, 'stake.key'))));
    const huge = 2 ** 50;
    const lie = {
      uid: model.uid,
      age: huge,
      votingAge: huge,
      loss: 0,
      accuracy: 1,
      divergence: 0,
      isDone: true,
    } as const;
    const claims = { best: { cid: versionCid(1), age: huge, updates: 0 }, losses: [{ cid: versionCid(1), loss: 0 }] };
    const { evidence } = await eventually('a validator without a seat to have the evidence', 60, async () => {
      await overlay.publishJointReport(encodeReport(report({ manifests: 1, models: [{ ...lie, ...claims }] })));
      for (const version of [versionCid(1), versionCid(2)]) {
        const fields = { network: JOINT_ID, model: model.uid, age: newestHeight(), version, voter: key.publicKey };
        const vote = { v: 2, ...fields, set: consortium.set.digest } as const;
        await overlay.publish(
          'votes',
          encodeVotesMessage(voteMessage({ vote, signature: key.sign(voteDigest(vote)) })),
        );
      }
      const response = await fetch(`${a.flock.birds.get('flock-a1')!.running.url}/v1/evidence`);
      const answer = (await response.json()) as { evidence: unknown[] };
      return answer.evidence.length > 0 ? answer : undefined;
    });
    // The owner that was restored is not among the convicted.
    expect(new Set(JSON.stringify(evidence).match(/"0[23][0-9a-f]{64}"/g))).toEqual(new Set([`"${key.publicKey}"`]));
    await goOn([a, b, c]);
    for (const { age } of await statuses([a, b, c])) expect(age).toBeLessThan(1e6);
    await overlay.stop();
  });

  it('trains and serves while the owners are cut off from each other, and certifies again afterwards', async () => {
    await consortium.charter(a, ['b', 'c', 'd']);
    await eventually('b and c to lose a', 30, async () => {
      const links = [b, c].flatMap(({ operator, birds }) => operator.reports.get(birds[0].name)?.owners ?? []);
      return links.every(({ connected }) => connected === 0) || undefined;
    });
    const before = await statuses([a, b, c]);
    await eventually('all to train on', 30, async () => {
      const now = await statuses([a, b, c]);
      return now.every(({ age, serves }, i) => age > before[i].age + EVERY_AGE && serves !== undefined) || undefined;
    });
    await consortium.charter(a);
    await goOn([a, b, c]);
  });

  it('has never had two certificates for one height under one agreement', () => {
    const heights = Map.groupBy(consortium.certificates, (one) => `${one.v === 2 && one.set} ${one.age}`);
    expect(heights.size).toBeGreaterThan(5);
    for (const same of heights.values()) expect(new Set(same.map(({ version }) => version)).size).toBe(1);
  });

  it('has sent other owners no trace of the rows, and nothing about the fleets', () => {
    const ports = [a, d].map(({ birds }) => Number(jointAddress(birds[0].member.addresses[0]!).split('/').at(-1)));
    const sent = traffic.sent(ports);
    // The schema in a manifest, a field of joint reports, and the mail.
    for (const known of ['north', 'votingAge', 'record of b']) expect(sent.includes(known), known).toBe(true);
    expect(tracesOf(FILES, sent)).toEqual([]);
    // The script of d has sent a full report, with the name flock-1.
    const internal = [
      'flock-a',
      'flock-b',
      'flock-c',
      'test/default',
      a.birds[1]!.member.peerId,
      // As a key of CBOR, since the name of a protocol has the word too.
      '\x65notes',
      'bitmap',
      'owners',
    ];
    expect(internal.filter((text) => sent.includes(text))).toEqual([]);
  });
});
