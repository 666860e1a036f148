import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { type Disk, realDisk } from '../../../../../../src/lib/disk/index.ts';
import { createLearner, type EmbeddingKeeper, type EmbeddingPlan } from '../../../../../../src/ml/learning/index.ts';
import { cidOf, decodeManifest } from '../../../../../../src/network/chunks/index.ts';
import type { World } from '../../../../../../src/validator/world.ts';
import { patient } from '../../../../../time-limits.ts';
import { ticketsCsv, tinyModel } from '../../../../ml/learning/head/tickets.ts';
import { digits, eventually, Flock } from '../../../flock.ts';
import { baseOf, pinOf, reported } from '../../../pretrained/stage.ts';

/** Real learners, and what they do with their embeddings. */
function watched() {
  const seen = { received: 0, shared: [] as Uint8Array[], own: [] as Uint8Array[] };
  const watch = (keeper: EmbeddingKeeper): EmbeddingKeeper => {
    let plan: EmbeddingPlan;
    return {
      ...keeper,
      begin(given) {
        plan = given;
        return keeper.begin(given);
      },
      async next(mayWait) {
        const work = await keeper.next(mayWait);
        if (work?.received !== undefined) seen.received++;
        return work;
      },
      async write(key, bytes) {
        await keeper.write(key, bytes);
        seen[plan.own.some((part) => part.key === key) ? 'own' : 'shared'].push(bytes);
      },
    };
  };
  const world: Partial<World> = {
    createLearner: (init) => createLearner({ ...init, embeddings: watch(init.embeddings!) }),
  };
  return { seen, world };
}

test('validators share the embeddings of shared texts only, and certify a head', {
  timeout: patient(240_000),
}, async () => {
  await using flock = await Flock.make();
  const birds = [await flock.hatch('flock-0'), await flock.hatch('flock-1')] as const;
  for (const [i, { folder }] of birds.entries()) {
    await cp(tinyModel('bert'), path.join(folder, 'mounts/claim/models'), { recursive: true });
    await mkdir(path.join(folder, 'mounts/claim/data'));
    await writeFile(path.join(folder, 'mounts/claim/data/tickets.csv'), ticketsCsv(300));
    await writeFile(path.join(folder, 'own.csv'), ticketsCsv(30, 300 + 30 * i));
  }
  const members = birds.map(({ member }) => member);
  const model = digits({
    architecture: { pretrained: { claim: { claimName: 'models' } } },
    data: { source: { claim: { claimName: 'data', path: 'tickets.csv' } }, text: ['text'], partition: 'own' },
    versions: { everyAge: 100, minimumVoters: 2 },
    serving: { version: 'best' },
  });
  const [first, second] = [watched(), watched()];
  let isFull = true;
  const disk: Disk = {
    ...realDisk,
    open: (file, flags) =>
      isFull && file.includes('.own')
        ? Promise.reject(Object.assign(new Error('no space'), { code: 'ENOSPC' }))
        : realDisk.open(file, flags),
  };

  // The first validator is alone. It resumes when its volume has space again, and computes no part twice.
  await flock.charter([members[0]!], [model]);
  const { running } = await flock.start(birds[0], { ...first.world, disk });
  const pin = await pinOf(flock, 'flock-0');
  await flock.charter([members[0]!], [{ ...model, pin }]);
  const base = await baseOf(flock, 'flock-0');
  await flock.charter([members[0]!], [{ ...model, pin, base }]);
  await reported(flock, 'flock-0', ({ problem }) => problem?.reason === 'VolumeFull');
  isFull = false;
  await reported(flock, 'flock-0', ({ problem }) => problem === undefined);
  expect([first.seen.shared.length, first.seen.own.length]).toEqual([2, 1]);
  await expect.poll(async () => (await flock.status('flock-0')).problems).toEqual([]);

  const holders = members.map(({ peerId }) => peerId);
  await flock.charter(members, [{ ...model, pin, base }], [{ model: model.uid, index: 0, of: 1, holders }]);
  await flock.start(birds[1], second.world);
  const best = await eventually(
    'a best version',
    120,
    async () => (await flock.status('flock-1')).models[0]?.best ?? undefined,
  );
  expect(second.seen.received).toBeGreaterThan(0);

  const block = (cid: unknown) => fetch(`${running.blocksUrl}/ipfs/${cid}?format=raw`);
  const manifest = decodeManifest(await (await block(best.cid)).bytes());
  expect(manifest.v === 2 && manifest.base?.toString()).toBe(base.cid);
  const predictions = await eventually('a prediction', 60, async () => {
    const response = await fetch(`${running.url}/v1/models/digits:predict`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ instances: ['card money card money card 1'] }),
    });
    return response.ok ? ((await response.json()) as { predictions: number[][] }).predictions : undefined;
  });
  expect(predictions[0]![1]).toBeGreaterThan(0.5);

  // Peers and the gateway get any block of the chunk store, so own rows must be in none.
  const [own] = first.seen.own;
  const shared = cidOf(first.seen.shared[0]!);
  expect([(await block(shared)).status, (await block(cidOf(own!))).status]).toEqual([200, 404]);
  const files = await Promise.all(
    birds.map(({ folder }) => readdir(path.join(folder, 'state'), { recursive: true, withFileTypes: true })),
  );
  const holding: string[] = [];
  for (const { parentPath, name } of files.flat().filter((file) => file.isFile())) {
    // Files of running validators come and go.
    const content = await readFile(path.join(parentPath, name)).catch(() => Buffer.alloc(0));
    if (content.includes(Buffer.from(own!.subarray(0, 128)))) holding.push(parentPath);
  }
  const embeddings = path.join(birds[0].folder, 'state/embeddings');
  expect(holding).toEqual([embeddings]);

  await flock.charter(members, []);
  await eventually('the embeddings to be deleted', 60, async () =>
    (await readdir(embeddings)).length === 0 && (await block(shared)).status === 404 ? true : undefined,
  );
});
