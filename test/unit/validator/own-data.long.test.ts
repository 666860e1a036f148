import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { TLSSocket } from 'node:tls';
import { AbstractMessageStream } from '@libp2p/utils';
import { expect, onTestFinished, test, vi } from 'vitest';
import { patients, WARD_DATA } from '../learning/wards.ts';
import { digits, eventually, Flock } from './flock.ts';

/** Records what this process passes to streams of libp2p and to direct channels, before either encrypts it. */
function tapped(): () => Buffer {
  const sent: Buffer[] = [];
  const { send } = AbstractMessageStream.prototype;
  const { write } = TLSSocket.prototype;
  const spies = [
    vi.spyOn(AbstractMessageStream.prototype, 'send').mockImplementation(function (this: unknown, bytes) {
      sent.push(Buffer.from(bytes.subarray()));
      return send.call(this, bytes);
    }),
    vi.spyOn(TLSSocket.prototype, 'write').mockImplementation(function (this: unknown, ...given) {
      sent.push(Buffer.from(given[0]));
      return write.apply(this, given);
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  return () => Buffer.concat(sent);
}

const FILES = [
  `${patients(1, 400, ['age', 'ward', 'outcome', 'secretname'])}30,secret-ward,ill,secret-patient\n`,
  patients(2, 250, ['secretname', 'outcome', 'ward', 'age'], ';'),
  patients(3, 300, ['ward', 'outcome', 'age'], '\t'),
];

test('validators with different private files certify versions, agree on the best, and send no trace of their rows', async () => {
  const traffic = tapped();
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  await Promise.all(birds.map(({ folder }, i) => writeFile(path.join(folder, 'own.csv'), FILES[i]!)));
  const members = birds.map(({ member }) => member);
  const model = digits({
    architecture: { preset: 'logistic' },
    data: WARD_DATA,
    learning: { waitMilliseconds: 50, baseline: true },
    serving: { version: 'best' },
  });
  await flock.charter(
    members,
    [model],
    [{ model: model.uid, index: 0, of: 1, holders: members.map((one) => one.peerId) }],
  );
  await Promise.all(birds.map((bird) => flock.start(bird)));

  let first: string | undefined;
  const all = await eventually('all validators to choose one version that has beaten the first', 90, async () => {
    const models = await Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
    const { best } = models[0] ?? {};
    first ??= best?.cid;
    const agrees = (one: (typeof models)[number]): boolean =>
      one?.best?.cid === best?.cid &&
      one?.best?.metrics !== undefined &&
      one.serves !== undefined &&
      one.alone !== undefined;
    return models.every(agrees) && best.cid !== first ? models : undefined;
  });
  for (const { best, alone, losses } of all) {
    expect(best.metrics.accuracy).toBeGreaterThan(0.85);
    expect(alone.accuracy).toBeGreaterThan(0.85);
    expect(losses.length).toBeGreaterThan(0);
  }
  expect(new Set(all.map(({ best }) => best.metrics.loss)).size).toBe(3);

  const sent = traffic();
  // The schema in a manifest, and a field of reports.
  for (const known of ['north', 'charterSeq']) expect(sent.includes(known), known).toBe(true);
  const digests = FILES.map((file) => createHash('sha256').update(file).digest());
  for (const mark of [
    'missing cells',
    'secret',
    'own.csv',
    ...digests,
    ...digests.map((digest) => digest.toString('hex')),
  ])
    expect(sent.includes(mark), String(mark)).toBe(false);
});
