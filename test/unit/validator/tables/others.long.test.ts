/** Workers, auditors and users must get the same features from codes, dates and empty cells as a validator. */
import { readFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { startTaskThread, type TaskThread } from '../../../../src/ml/learning/index.ts';
import type { Tally } from '../../../../src/network/audit/index.ts';
import { decodeSignedCharter, generateIdentity, memoryCharterStore } from '../../../../src/network/membership/index.ts';
import { connectToHost, createOverlay, type ResultOutcome } from '../../../../src/network/overlay/index.ts';
import { startValidator } from '../../../../src/validator/index.ts';
import { workersAddress } from '../../../../src/validator/workers/port.ts';
import { fileOf } from '../../ml/learning/columns/tables.ts';
import { silent } from '../fixtures.ts';
import { eventually, Flock } from '../flock.ts';
import { network, openUser, person, signal } from '../users/fixtures.ts';
import { hatchWith, modelOfVisits, visits } from './fleet.ts';

const ROWS = visits(1, 3000);
const versions = { everyAge: 200, minimumVoters: 1 };
const untilTraining = (flock: Flock) =>
  eventually('the learner', 60, async () => (await flock.status('a')).models[0]?.age || undefined);

it('the results of a worker pass their replays, and are merged', async () => {
  await using flock = await Flock.make();
  const [bird, worker] = [await hatchWith(flock, 'a', ROWS), await generateIdentity()];
  const learning = { waitMilliseconds: 20, workers: { admit: 'Invited' } };
  const model = modelOfVisits({ data: { split: { time: 'time' } }, learning, versions });
  await flock.charter(
    [bird.member],
    [{ ...model, workers: [{ peerId: worker.peerId, name: 'w', notAfter: 2 ** 32 }] }],
  );
  await flock.start(bird, {}, (options) => startValidator({ ...options, release: '1.0.0' }));
  await untilTraining(flock);
  const host = { address: workersAddress(bird.member.addresses[0]!), hosts: [bird.member.peerId] };
  await using link = await eventually('the port for workers', 20, () =>
    connectToHost({ ...host, identity: worker.key, release: '1.0.0', session: 's', signal }).catch(() => undefined),
  );

  const outcomes: ResultOutcome[] = [];
  let thread: TaskThread | undefined;
  onTestFinished(() => thread?.close());
  for (let setup: string | undefined; !outcomes.includes('accepted'); ) {
    const next = await link.next(setup, 2 ** 26);
    if (next.kind === 'task') outcomes.push(await link.submit(setup!, next, await thread!.compute(next)));
    if (next.kind !== 'setup') continue;
    expect(Buffer.from(next.bytes).includes('D299'), 'a code in the setup').toBe(false);
    thread ??= await startTaskThread({ setup: next.bytes, log: () => undefined }, signal);
    setup = next.digest;
  }
  // Each task of the probation is replayed.
  expect(outcomes.slice(0, 3)).toEqual(['probation', 'probation', 'probation']);
});

it("validators that hold out groups repeat each other's updates exactly", async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['a', 'b'].map((name) => hatchWith(flock, name, ROWS)));
  const learning = { waitMilliseconds: 100, audit: {} };
  await flock.charter(
    birds.map(({ member }) => member),
    [modelOfVisits({ data: { split: { group: 'patient' } }, learning, versions })],
  );
  await Promise.all(birds.map((bird) => flock.start(bird)));
  for (const { name } of birds) {
    const tally = await eventually(`audits by ${name}`, 90, async () => {
      const audits: Tally[] = (await flock.status(name)).models[0]?.audits ?? [];
      return audits.find(({ audited }) => audited > 0);
    });
    expect(tally.failed).toBe(0);
  }
});

it('a user sends rows and a model, also with codes that are new', async () => {
  await using flock = await Flock.make();
  const [bird, ann] = [await hatchWith(flock, 'a', ROWS), await generateIdentity()];
  await flock.charter([bird.member, person(ann)], [modelOfVisits({ data: { users: {} }, versions })]);
  await flock.start(bird);
  await untilTraining(flock);
  const charters = memoryCharterStore(decodeSignedCharter(await readFile(flock.charterFile)));
  const overlay = createOverlay({
    network,
    identity: ann.key,
    authority: flock.authority,
    listen: [],
    charters,
    log: silent,
  });
  onTestFinished(() => overlay.stop());
  await overlay.start();

  const rows = visits(2, 200).map((row, i) => (i % 50 === 0 ? { ...row, drug: 'new' } : row));
  const user = await openUser(overlay, 'both', { data: fileOf(rows) });
  const { sent } = await user.round(signal);
  expect(sent).toMatchObject([{ data: { rows: 200 }, model: { accepted: true } }]);
});
