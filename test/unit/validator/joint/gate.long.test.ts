/** The gate on own data, with no operator: the tests write the charters, and none of these has a history. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import { POLL_MS } from '../../../../src/validator/learn/data/data-watch.ts';
import { patients, WARD_DATA } from '../../ml/learning/wards.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { Consortium, type Owner } from './consortium.ts';

function modelWith(generation: number, gate: object, more: object = {}) {
  const spec = {
    architecture: { preset: 'logistic' },
    data: WARD_DATA,
    learning: { waitMilliseconds: 100, localSteps: 40 },
    versions: { everyAge: 200, minimumVoters: 1 },
    serving: { version: 'best', gate },
  };
  return { ...digits({ ...spec, ...more }), generation };
}

/** Rows whose labels say nothing. */
function shuffled(seed: number): string {
  const random = seeded(seed + 100);
  return patients(seed, 600).replace(/(ill|well)$/gm, () => (random() < 0.5 ? 'ill' : 'well'));
}

/** Looks for new own data more often. After a slow poll, the wait is a multiple of the measured time. */
const sleep = (ms: number, signal: AbortSignal) =>
  setTimeout(ms === POLL_MS || (ms > POLL_MS && !Number.isInteger(ms)) ? 200 : ms, undefined, { signal });

/** The only validator of a flock, as a client sees it. */
function clientOf(flock: Flock, name: string) {
  const status = async () => {
    const { models, held } = await flock.status(name);
    const [model = {}] = models;
    return { ...model, servedAge: held.find(({ cid }: { cid: string }) => cid === model.serves)?.age };
  };
  /** The version in the header of an answer; null if the request is refused. */
  const answering = async (): Promise<string | null> => {
    const body = JSON.stringify({ instances: [{ age: 70, ward: 'north' }] });
    const url = `${flock.birds.get(name)?.running.url}/v1/models/digits:predict`;
    const response = await fetch(url, { method: 'POST', body });
    await response.text();
    return response.ok ? response.headers.get('murmuration-version') : null;
  };
  const until = (what: string, holds: (seen: Awaited<ReturnType<typeof status>>) => boolean) =>
    eventually(what, 60, async () => {
      const seen = await status();
      return holds(seen) ? seen : undefined;
    });
  return {
    status,
    answering,
    until,
    untilGood: () => until('a good version', ({ best, servedAge }) => best?.metrics?.accuracy > 0.85 && servedAge > 0),
    /** Waits until a version of the changed rows is the best and is measured, and five more are certified. */
    async untilJudged() {
      const { best, certified } = await until(
        'a version of the new rows',
        ({ best, startedAtAge }) => startedAtAge > 0 && best?.age > startedAtAge && best.metrics !== undefined,
      );
      return { ...(await until('later versions', (seen) => seen.certified.age >= certified.age + 1000)), best };
    },
  };
}

test('shuffled labels in the own data of a single validator are held back, and corrected ones pass', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const write = (rows: string) => writeFile(path.join(bird.folder, 'own.csv'), rows);
  await write(patients(1, 600));
  await flock.charter([bird.member], [modelWith(1, {})]);
  await flock.start(bird, { sleep });
  const client = clientOf(flock, bird.name);
  await client.untilGood();

  await write(shuffled(2));
  const held = await client.untilJudged();
  expect(held.servedAge).toBeLessThanOrEqual(held.startedAtAge);
  expect(held.best.metrics.accuracy).toBeLessThan(0.7);
  expect(await client.answering()).toBe(held.serves);

  await write(patients(3, 600));
  await client.until(
    'a version of the corrected rows to answer',
    ({ servedAge, startedAtAge }) => startedAtAge > held.startedAtAge && servedAge > startedAtAge,
  );
});

const inverted = (seed: number) =>
  patients(seed, 600).replace(/(ill|well)$/gm, (label) => (label === 'ill' ? 'well' : 'ill'));

test.each([
  ['gossip', {}],
  ['common rounds', { commonRounds: {} }],
])(
  'with %s, reversed labels at all sites never answer, and the repaired files do not begin with their weights',
  async (_, rounds) => {
    await using flock = await Flock.make();
    const birds = await Promise.all(['flock-0', 'flock-1'].map((name) => flock.hatch(name)));
    const write = (rows: (seed: number) => string) =>
      Promise.all(birds.map(({ folder }, at) => writeFile(path.join(folder, 'own.csv'), rows(at + 1))));
    await write((seed) => patients(seed, 600));
    const learning = { waitMilliseconds: 100, localSteps: 40, ...rounds };
    const members = birds.map(({ member }) => member);
    await flock.charter(members, [modelWith(1, {}, { learning })]);
    const lines: string[] = [];
    const log = pino({}, { write: (line) => void lines.push(line) });
    for (const bird of birds) await flock.start(bird, { sleep }, (options) => startValidator({ ...options, log }));
    const client = clientOf(flock, 'flock-0');
    await client.untilGood();

    await write(inverted);
    const held = await client.until(
      'the reversed labels to be learned',
      ({ best, startedAtAge }) => startedAtAge > 0 && best?.age > startedAtAge && best.metrics?.accuracy > 0.85,
    );
    await client.until('later versions', ({ certified }) => certified.age >= held.certified.age + 1000);
    expect((await client.status()).servedAge).toBeLessThanOrEqual(held.startedAtAge + 200);

    await write((seed) => patients(seed + 10, 600));
    const repaired = await client.until('the repaired rows', ({ startedAtAge }) => startedAtAge > held.startedAtAge);
    await client.until('a version of them to answer', ({ servedAge }) => servedAge > repaired.startedAtAge);
    const sentence = `goes on from ${'commonRounds' in rounds ? 'earlier weights' : 'the approved version'}`;
    expect(lines.filter((line) => line.includes(sentence)).length).toBeGreaterThanOrEqual(birds.length);
  },
);

test('each owner of a joint network promotes for itself, and both decisions outlast a restart', async () => {
  const manual = { promotion: 'Manual' };
  await using consortium = new Consortium(modelWith(1, manual));
  const a = await consortium.owner('a', 'exposed', [patients(1, 600)]);
  const b = await consortium.owner('b', 'dials', [patients(2, 600)]);
  const owners = [a, b];
  const clientFor = ({ flock, birds }: Owner) => clientOf(flock, birds[0].name);
  const [atA, atB] = [clientFor(a), clientFor(b)];
  await Promise.all(owners.map((owner) => consortium.start(owner, { sleep })));
  await consortium.agree(owners);
  await Promise.all([atA.untilGood(), atB.untilGood()]);

  // Both get a new export. It has another rule, so that a version of the new run becomes the best one.
  await Promise.all(owners.map(({ birds }, at) => writeFile(path.join(birds[0].folder, 'own.csv'), inverted(at + 3))));
  const [heldAtA, heldAtB] = await Promise.all([atA.untilJudged(), atB.untilJudged()]);
  for (const { servedAge, startedAtAge } of [heldAtA, heldAtB]) expect(servedAge).toBeLessThanOrEqual(startedAtAge);
  expect([await atA.answering(), await atB.answering()]).toEqual([heldAtA.serves, heldAtB.serves]);

  consortium.models.set('a', modelWith(2, { ...manual, promoted: heldAtA.best.age }));
  await consortium.charter(a);
  await atA.until('the promoted run to answer', ({ servedAge }) => servedAge >= heldAtA.best.age);
  expect(await atA.answering()).not.toBe(heldAtA.serves);
  expect(await atB.answering()).toBe(heldAtB.serves);

  const before = await Promise.all([atA.status(), atB.status()]);
  await Promise.all(owners.map(({ flock, birds }) => flock.stop(birds[0].name)));
  await Promise.all(owners.map((owner) => consortium.start(owner, { sleep })));
  await eventually('both owners to certify again', 90, async () => {
    const [ofA, ofB] = await Promise.all([atA.answering(), atB.answering()]);
    expect(ofA).not.toBe(heldAtA.serves);
    expect([heldAtB.serves, null]).toContain(ofB);
    const now = await Promise.all([atA.status(), atB.status()]);
    // Nor does the choice of the best version fall back to the earlier rows.
    for (const [at, { best }] of now.entries())
      expect(best?.age ?? Number.POSITIVE_INFINITY).toBeGreaterThan(before[at].startedAtAge);
    const hasGoneOn = now.every(({ certified }, at) => certified?.age > before[at].certified.age + 400);
    return (ofA !== null && ofB !== null && hasGoneOn) || undefined;
  });
});
