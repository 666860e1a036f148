import { beforeAll, describe, expect, it } from 'vitest';
import {
  bestVersionOf,
  buildVersionInSteps,
  ChunkStore,
  type Manifest,
  type Provenance,
  updatesOf,
  WrongBytesError,
} from '../../../../../src/network/chunks/index.ts';
import { certifiedOf, isComplete } from '../../../../../src/validator/learn/loops/common-rounds/certified.ts';
import {
  checkRound,
  contentOfRound,
  type RoundsContext,
  storeOwnChunks,
} from '../../../../../src/validator/versions/round-versions.ts';
import { VolatileDisk } from '../../../network/chunks/volatile-disk.ts';
import { Simulation } from './simulation.ts';

const DIGEST = '0'.repeat(64);
const run = { description: {}, sha256: { spec: DIGEST, data: DIGEST, validation: DIGEST } };

async function readContent(height: number, context: RoundsContext) {
  const { weights, provenance } = contentOfRound(height, context)!;
  return { tensors: (await context.rounds!.lend(weights, async ({ tensors }) => tensors))!, provenance };
}

type Content = Awaited<ReturnType<typeof readContent>>;
const build = (age: number, content: Content) =>
  buildVersionInSteps({ model: 'model', network: 'test', age, chunkBytes: 1024, ...content });

describe('the versions of a run whose weights were best after round 5 of 7', () => {
  let context: RoundsContext;
  let early: Content;

  beforeAll(async () => {
    const simulation = new Simulation(1, { rounds: 7 });
    const node = simulation.nodes[0]!;
    simulation.start(node);
    await simulation.until(() => node.state?.result.age === 5);
    node.step = -1;
    await simulation.until(() => node.state?.due !== undefined);
    context = { run, rounds: node.loop!.common, incumbent: undefined, needsFormat1: false };
    early = await readContent(5, context);
    await simulation.until(simulation.isOver);
  });

  async function check(age: number, content: Content, known = context): Promise<string | undefined> {
    return checkRound((await build(age, content)).manifest, async () => content, known);
  }
  const isAll = (manifest: Manifest): boolean => isComplete(context.rounds!.claim!.state, certifiedOf(manifest, run));

  it('have the best weights first, and then the last ones with a link to them', async () => {
    const best = await readContent(10, context);
    const first = await build(10, best);
    const next = { ...context, newest: first.manifest, incumbent: bestVersionOf(first.cid, first.manifest) };
    const last = await readContent(15, next);
    expect([best, last].map(({ tensors, provenance }) => [tensors[0]!.data[0], provenance.updates])).toEqual([
      [5, 5],
      [3, 7],
    ]);
    expect(last.provenance.best?.cid).toEqual(first.cid);
    expect([await check(10, best), await check(15, last, next)]).toEqual([undefined, undefined]);
    expect([isAll(first.manifest), isAll((await build(15, last)).manifest)]).toEqual([false, true]);
    expect(await check(15, last)).toMatch(/chosen as the best/);
  });

  it('get their chunks from the own result, unless they name others', async () => {
    const best = await readContent(10, context);
    const tensors = best.tensors.map((one) => ({ ...one, data: one.data.with(1, 7) }));
    const [right, forged] = [await build(10, best), await build(10, { ...best, tensors })];
    const store = await ChunkStore.open('/blocks', { fs: new VolatileDisk() });
    expect(await storeOwnChunks(right.manifest, undefined, store)).toBe(false);
    expect(await storeOwnChunks(right.manifest, context.rounds, store)).toBe(true);
    expect(right.manifest.chunks.map((cid) => store.has(cid))).toEqual([true]);
    await store.putAll(forged.chunks);
    await expect(storeOwnChunks(forged.manifest, context.rounds, store)).rejects.toThrow(WrongBytesError);
    await store.close();
  });

  it('get no chunks from own weights that no quorum has named', async () => {
    const { tensors, provenance } = await readContent(10, context);
    const commonRound = { ...provenance.commonRound, votes: [] };
    const { manifest } = await build(10, { tensors, provenance: { ...provenance, commonRound } });
    const store = await ChunkStore.open('/blocks', { fs: new VolatileDisk() });
    expect(await storeOwnChunks(manifest, context.rounds, store)).toBe(false);
    expect(manifest.chunks.map((cid) => store.has(cid))).toEqual([false]);
    await store.close();
  });

  it('tell the round of their weights if a late vote has given them a lower number', async () => {
    const first = await build(4, await readContent(4, context));
    const incumbent = { ...bestVersionOf(first.cid, first.manifest)!, updates: 4 };
    const last = await build(6, await readContent(6, { ...context, newest: first.manifest, incumbent }));
    const ages = [first, last].map(({ cid, manifest }) => [updatesOf(manifest), bestVersionOf(cid, manifest)?.updates]);
    expect(ages).toEqual([
      [5, 5],
      [7, 5],
    ]);
  });

  it('are rejected with other weights, figures or votes, or for a later height', async () => {
    const { tensors, provenance } = early;
    const saying = (changes: Partial<Provenance>) => check(5, { tensors, provenance: { ...provenance, ...changes } });
    expect(await check(5, early)).toBeUndefined();
    expect(await check(10, early)).toMatch(/outdated/);
    expect(await saying({ validationLoss: 0 })).toMatch(/chosen as the best/);
    expect(await saying({ updates: 1 })).toMatch(/other ages/);
    expect(await saying({ commonRound: { ...provenance.commonRound, votes: [] } })).toMatch(/no quorum/);
    for (const changes of [{ data: tensors[0]!.data.with(7, 1e-9) }, { name: 'other' }])
      expect(await check(5, { provenance, tensors: [{ ...tensors[0]!, ...changes }] })).toMatch(/not the result/);
  });
});
