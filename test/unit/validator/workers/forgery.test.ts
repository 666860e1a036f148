import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { describe, expect, it, vi } from 'vitest';
import { encode } from '../../../../src/lib/codec/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { evidenceKeyOf } from '../../../../src/market/chain/index.ts';
import { writeTaskSetup } from '../../../../src/ml/learning/rounds/setup.ts';
import { generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import { type Overlay, setupDigest, workDigest } from '../../../../src/network/overlay/index.ts';
import { signWork } from '../../../../src/network/overlay/workers/protocol.ts';
import { accusedKey, evidenceOf, type WorkEvidence } from '../../../../src/validator/workers/forgery/evidence.ts';
import { examine, type Finding } from '../../../../src/validator/workers/forgery/examine.ts';
import { ForgeryInbox } from '../../../../src/validator/workers/forgery/inbox.ts';
import { answerForgeries, fetchForgery } from '../../../../src/validator/workers/forgery/protocol.ts';
import { ForgeryStore } from '../../../../src/validator/workers/forgery/store.ts';
import { address } from '../../market/settlement/fixtures.ts';
import { digitsSpec } from '../../ml/learning/fleet.ts';
import { scratch } from '../../worker/fixtures.ts';

const [log, { signal }] = [pino({ level: 'silent' }), new AbortController()];
const [worker, other] = [await generateIdentity(), await generateIdentity()];
const base = { cid: 'bafyreigdmqpykrgxyaxtlafqpqhzrb7qy2rh75nldvfd4tucqmqqme5yje' };
const setupWith = (learning: object) => ({
  bytes: writeTaskSetup({ spec: digitsSpec({ learning }), name: 'digits', weights: 1, columns: 1, classes: 2 }),
  release: '1',
});
const [setup, one, two] = [setupWith({}), Uint8Array.of(1), Uint8Array.of(2)];
const task = { host: other.peerId, id: 1 };
const digests = {
  setup: setupDigest(setup),
  start: workDigest(one),
  batches: workDigest(one),
  result: workDigest(one),
};
const evidence: WorkEvidence = {
  ...{
    v: 1,
    model: 'uid',
    worker: worker.peerId,
    owner: address(1),
    ...task,
    setup,
    start: one,
    batches: one,
    result: one,
  },
  signature: signWork({ ...task, ...digests }, parseIdentity(worker.key)),
};
const open = (folder: string, maxBytes = () => 2 ** 20) =>
  ForgeryStore.open({ folder, disk: realDisk, maxBytes, onChange: () => undefined, log });

/** Announces evidence for ten minutes. */
async function offer(
  sent: WorkEvidence,
  finding: Finding,
  { key = accusedKey(sent), isAtStake = true, canRollBack = false } = {},
) {
  const [store, bytes, examined] = [await open(await scratch()), encode(sent), vi.fn(async () => finding)];
  let now = 0;
  const inbox = new ForgeryInbox({
    ...{ store, log, examine: examined, fetch: async () => bytes, onFinding: () => undefined },
    caseOf: () => ({ hasModel: true, canDrop: false, canBurn: isAtStake, canRollBack }),
    ...{ isLoaded: () => true, monotonic: () => now },
  });
  inbox.onReport('host', [{ id: workDigest(bytes), key, model: sent.model, bytes: bytes.length }]);
  for (; now < 600_000; now += 60_000) await inbox.checkNext(signal);
  return { replays: examined.mock.calls.length, proven: store.list('proven').length };
}

describe('a validator', () => {
  it.each(['forged', 'failed', 'unstable', 'passed'] as const)('replays once what it finds %s', async (finding) => {
    expect(await offer(evidence, finding)).toEqual({ replays: 1, proven: Number(finding === 'forged') });
  });

  it.each(
    Object.entries({
      start: { start: two },
      batch: { batches: two },
      result: { result: two },
      worker: { worker: other.peerId },
      base: { setup: { ...setup, base } },
      release: { setup: { ...setup, release: '2' } },
    }),
  )('refuses a signature that was given for another %s', async (_, change) => {
    expect(await offer({ ...evidence, ...change }, 'forged')).toEqual({ replays: 0, proven: 0 });
  });

  it('replays nothing unless the deposit of the signer is at stake', async () => {
    for (const change of [{ key: address(9) }, { isAtStake: false }])
      expect(await offer(evidence, 'forged', change)).toEqual({ replays: 0, proven: 0 });
  });

  it('replays the result of a worker without a deposit if training would go back', async () => {
    expect(await offer(evidence, 'failed', { isAtStake: false, canRollBack: true })).toEqual({ replays: 1, proven: 0 });
  });

  it.each([
    ['base', 'incomparable', { ...setup, base }],
    ['release', 'incomparable', { ...setup, release: '2' }],
    ['learning rate', 'incomparable', setupWith({ optimizer: { learningRate: '0.9' } })],
    ['pause between updates', 'forged', setupWith({ waitMilliseconds: 77 })],
  ])('with another %s finds a forgery %s', async (_, finding, own) => {
    const thread = { examine: async () => ({ verdict: 'forged', distance: 1 }) as const, close: async () => {} };
    expect(await examine(evidence, { own, start: async () => thread, signal })).toBe(finding);
  });
});

describe('evidence', () => {
  it('outlasts a crash, unless its replay had passed or its file is damaged', async () => {
    const folder = await scratch();
    const store = await open(folder);
    const [pending, proven, passed, damaged] = [1, 2, 3, 4].map((id) => store.add({ ...evidence, id }, 'replaying'));
    await store.save();
    store.set(proven!, 'proven');
    store.set(passed!, 'removed');
    await store.save();
    await writeFile(join(folder, `${damaged}.suspect`), 'x');
    const next = await open(folder);
    expect([next.list('suspect'), next.list('proven')]).toMatchObject([[{ id: pending }], [{ id: proven }]]);
    expect(await readdir(folder)).toHaveLength(2);
  });

  it('against an invited worker outlasts a crash too', async () => {
    const folder = await scratch();
    const store = await open(folder);
    const received = { model: 'uid', setup, task: evidence, result: { ...evidence, bytes: one, computeMs: 0 } };
    store.add(evidenceOf(other.peerId, { ...received, worker: { ...worker, name: 'guest', notAfter: 0 } })!, 'failed');
    await store.save();
    expect((await open(folder)).list('failed')).toMatchObject([{ key: evidenceKeyOf(worker), hasDeposit: false }]);
  });

  it('stays in memory until the volume has room', async () => {
    let room = 0;
    const folder = await scratch();
    const store = await open(folder, () => room);
    const id = store.add(evidence, 'proven');
    await store.save();
    expect([await readdir(folder), await store.read(id)]).toEqual([[], encode(evidence)]);
    room = 2 ** 20;
    await store.save();
    expect(await readdir(folder)).toEqual([`${id}.proven`]);
  });

  it('is fetched in parts, and checked against its id', async () => {
    const bytes = Buffer.alloc(5 * 2 ** 20, 'abc');
    const handle = vi.fn();
    answerForgeries({ handle, roleOf: () => 'validator' }, async () => bytes);
    const request: Overlay['request'] = (peer, _, asked) => handle.mock.calls[0]![2](asked, peer);
    const fetch = (id: string) =>
      fetchForgery({ request }, 'host', { id, key: address(1), model: '', bytes: bytes.length }, signal);
    expect(bytes.equals(await fetch(workDigest(bytes)))).toBe(true);
    await expect(fetch(workDigest(one))).rejects.toThrow('does not match');
  });
});
