import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { backupFolderOf, TrainingSpec } from '../../../../src/api/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { CAN_RUN_SEAWEEDFS, type SeaweedFs, startSeaweedFs } from '../../ml/downloads/seaweedfs.ts';
import { jsonLines, loraSpec, modelFolder, TEXTS } from '../../ml/learning/lora/engines.ts';
import { eventually, Flock } from '../flock.ts';
import { modelOf, start, url } from './granted-validator.ts';

/** Starts a validator with the files of a tiny language model, and pins that as the operator would. */
async function startAdapter(flock: Flock, s3: SeaweedFs, name: string, changes: object) {
  const learning = { waitMilliseconds: 20, optimizer: { learningRate: '0.01' } };
  const written = loraSpec({
    learning,
    data: { split: { testRows: 4, validationRows: 8 } },
    // The best version must not be deleted before the charter that pins it has arrived.
    versions: { everyAge: 20, keep: 100 },
  });
  const spec = TrainingSpec.parse({ ...written, backup: { url }, ...changes });
  let model: TrainingModel = { ...modelOf(name, {}), spec };
  const seen = await start(flock, s3, [], async (mounts) => {
    await cp(modelFolder('llama'), path.join(mounts, 'claim/models'), { recursive: true });
    await mkdir(path.join(mounts, 'claim/data'));
    await writeFile(path.join(mounts, 'claim/data/rows.jsonl'), jsonLines(TEXTS));
  });
  const { member, running } = flock.birds.get('flock-0')!;
  const placements = [0, 1].map((index) => ({
    ...{ model: name, index, of: 2, holders: [member.peerId] },
    ...(spec.pipeline && { layers: { from: index, to: index + 1 } }),
  }));
  const change = (more: Partial<TrainingModel>) => {
    model = { ...model, ...more };
    return flock.charter([member], [model], model.base && placements);
  };
  await change({});
  for (const field of ['pin', 'base'])
    await change({ [field]: (await seen(name, (one) => one.pretrained?.[field])).pretrained[field] });
  /** The log probabilities of a text in the first answer that it gives. */
  const firstAnswer = (): Promise<number[]> =>
    eventually('an answer', 60, async () => {
      const body = JSON.stringify({
        model: name,
        prompt: 'the owl and the crow',
        echo: true,
        logprobs: 0,
        max_tokens: 1,
        // A sampled token could be the end of the text, which is not listed.
        temperature: 0,
      });
      const answer = await fetch(`${running.url}/v1/completions`, { method: 'POST', body });
      return answer.ok ? JSON.parse(await answer.text()).choices[0].logprobs.token_logprobs.slice(1, -1) : undefined;
    });
  const serve = (version: string) =>
    change({ generation: model.generation + 1, spec: { ...spec, serving: { version } } });
  return { seen: (isThere: Parameters<typeof seen>[1]) => seen(name, isThere), firstAnswer, serve };
}

test.runIf(CAN_RUN_SEAWEEDFS)(
  'an adapter that was pinned is restored, answers as before, and is backed up again',
  async () => {
    const s3 = await startSeaweedFs();
    onTestFinished(() => s3.stop());
    await using lost = await Flock.make();
    const first = await startAdapter(lost, s3, 'first', {});
    const { best } = await first.seen((one) => one.best?.updates > 0);
    await first.serve(best.cid);
    const { backup } = await first.seen((one) => one.pinned && one.backup?.age === best.age);
    const expected = (await first.firstAnswer()).map((value) => expect.closeTo(value, 3));
    await lost.stop('flock-0');

    const from = { url: `${url}/${backupFolderOf(backup)}/manifest.cbor`, sha256: backup.sha256 };
    // At this rate, each step does harm.
    const learning = { waitMilliseconds: 20, epochs: 1, batchSize: 8, optimizer: { learningRate: '10' } };
    const restoring = { architecture: { ...loraSpec().architecture, from }, learning };
    for (const [name, more] of Object.entries({
      whole: {},
      staged: { pipeline: { stages: 2 }, backup: { url: `${url}-staged` } },
    })) {
      await using flock = await Flock.make();
      const restored = await startAdapter(flock, s3, name, { ...restoring, ...more });
      expect(await restored.firstAnswer()).toEqual(expected);
      const after = await restored.seen(
        (one) => one.best && one.backup?.state === 'saved' && one.backup.sha256 !== from.sha256,
      );
      expect(after.best.updates).toBe(0);
      expect(await restored.firstAnswer()).toEqual(expected);
    }
  },
);
