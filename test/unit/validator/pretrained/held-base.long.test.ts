import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DamagedChunkError, indexPathOf } from '../../../../src/lib/disk/index.ts';
import { baseFile, wantedChunks } from '../../../../src/ml/downloads/index.ts';
import { loadOnnxRuntime, readFloats } from '../../../../src/ml/graph/index.ts';
import { loadOptionsOf } from '../../../../src/ml/learning/runtime/executor.ts';
import { loadDecoder, loadStage, openCheckpoint, openDecoder } from '../../../../src/ml/pretrained/index.ts';
import { HeldBase } from '../../../../src/validator/pretrained/held-base.ts';
import { onExact } from '../../ml/graph/executors.ts';
import { folder } from '../fixtures.ts';
import { bytesUnder, flipByte, heldBase, modelFolder, WEIGHTS } from './held.ts';

const [LLAMA, GPT2] = [modelFolder('llama'), modelFolder('gpt2')];
const [FIRST, SECOND] = [
  { from: 0, to: 1 },
  { from: 1, to: 2 },
];
const loading = { executor: loadOnnxRuntime(1), memoryLimit: 2 ** 32 };

async function logitsOf(files: string, cache: string, quantize?: 'int8'): Promise<unknown> {
  const decoder = await loadDecoder(await openDecoder(await openCheckpoint(files)), { ...loading, cache, quantize });
  const logits = decoder.step([{ cache: decoder.newCache(), tokens: [9, 200, 5], logits: 1 }]);
  decoder.dispose();
  return logits;
}

describe('a base with all layers', () => {
  it.each(['llama', 'qwen2', 'gpt2'])(
    'is on the volume once, and gives the logits of the files of %s',
    async (family) => {
      const { hold, held, volume, base, cache, source } = await heldBase(modelFolder(family));
      await hold();
      expect(await bytesUnder(volume)).toBeLessThan(1.2 * base.layout.bytes);
      for (const quantize of [undefined, 'int8'] as const)
        expect(await logitsOf(held.files, cache, quantize)).toEqual(await logitsOf(source, await folder(), quantize));
    },
  );

  it('gives the logits of the files in exact arithmetic, which checks what it has loaded', async () => {
    const { hold, held, cache, pin } = await heldBase(LLAMA);
    await hold();
    const logits = [];
    for (const files of [held.files, LLAMA]) {
      const options = loadOptionsOf(await onExact(), { cid: '', folder: files, cache, files: pin.files });
      const decoder = await loadDecoder(await openDecoder(await openCheckpoint(files)), options);
      logits.push(decoder.step([{ cache: decoder.newCache(), tokens: [9, 200, 5], logits: 1 }]));
      decoder.dispose();
    }
    expect(logits[0]).toEqual(logits[1]);
  });

  it('needs no converted copy in float32, and still has every chunk for its peers', async () => {
    const { hold, held, cache, store, base, chunks } = await heldBase(GPT2);
    await hold();
    await logitsOf(held.files, cache);
    expect([existsSync(cache), await readdir(store.folder), store.allocatedBytes]).toEqual([false, [], 0]);
    expect(await Promise.all(base.manifest.chunks.map((cid) => store.get(cid)))).toEqual(chunks);
  });

  it('gives its original files as streams', async () => {
    const { pin, base, chunks } = await heldBase(LLAMA);
    for (const { path } of pin.files) {
      const parts = await Array.fromAsync(baseFile(base.layout, path, async (index) => chunks[index]!));
      expect(Buffer.concat(parts).equals(await readFile(join(LLAMA, path)))).toBe(true);
    }
  });

  it('uses whole files that are there, also without room for a chunk', async () => {
    const { hold, copyFiles, store, chunks } = await heldBase(LLAMA);
    await copyFiles();
    await store.put(chunks[3]!);
    store.maxBytes = 0;
    expect([await hold(), await readdir(store.folder)]).toEqual([[], []]);
  });

  it('is known after a restart, which deletes what was half written', async () => {
    const one = await heldBase(LLAMA);
    await one.hold();
    await mkdir(join(one.root, 'partial'));
    expect((await new HeldBase(one).saved())?.cid).toEqual(one.base.cid);
    expect(existsSync(join(one.root, 'partial'))).toBe(false);
  });

  it.each(['llama', 'gpt2'])('outlives another base of %s whose files had its chunks', async (family) => {
    const other = await heldBase(modelFolder(family));
    await other.copyFiles();
    await other.hold();
    const { hold, isIntact } = await heldBase(other.source, other.store);
    await hold();
    await other.hold();
    expect(await isIntact()).toBe(true);
    await other.held.remove();
    await rm(other.root, { recursive: true });
    expect([await hold(), await isIntact()]).toEqual([[], true]);
  });
});

describe('a base with some layers', () => {
  const encoders = ['mpnet', 'dinov2', 'bert', 'distilbert', 'roberta', 'modernbert', 'vit'];
  it.each([...encoders, 'llama', 'gpt2', 'qwen3', 'gemma3_text', 'phi3'])(
    'loads each stage of %s from its chunks',
    async (family) => {
      for (const layers of [FIRST, SECOND]) {
        const { hold, held, cache, chunks } = await heldBase(modelFolder(family));
        expect((await hold([layers])).length).toBeLessThan(chunks.length);
        const output = encoders.includes(family) ? 'embeddings' : 'text';
        (await loadStage(await openCheckpoint(held.files), { ...loading, cache, layers, output })).dispose();
      }
    },
  );

  it('deletes the converted weights of layers that have moved away, and no others', async () => {
    const { hold, held, cache } = await heldBase(LLAMA);
    await hold();
    await logitsOf(held.files, cache);
    await hold([SECOND]);
    const alone = await folder();
    const options = { ...loading, cache: alone, layers: SECOND, output: 'text' } as const;
    (await loadStage(await openCheckpoint(held.files), options)).dispose();
    const [kept, needed] = [await readdir(cache), await readdir(alone)];
    expect(kept).toEqual(expect.arrayContaining(needed));
    // The table of tokens stays with the last stage.
    expect(kept).toHaveLength(needed.length + 1);
  });

  it('gives up a whole file when other chunks were deleted and there is room, while its tensors stay readable', async () => {
    const { hold, held, copyFiles, store, base, file } = await heldBase(LLAMA);
    await copyFiles();
    await hold([FIRST]);
    const tensor = (await openCheckpoint(held.files)).tensors.get('model.layers.0.mlp.up_proj.weight')!;
    const values = readFloats(tensor);
    const wanted = wantedChunks(base.layout, [FIRST]);
    for (const [index, cid] of base.manifest.chunks.entries()) if (!wanted.includes(index)) await store.delete(cid);
    store.maxBytes = store.usedBytes;
    expect([await hold([FIRST]), existsSync(file)]).toEqual([[], true]);
    store.maxBytes = Infinity;
    expect([await hold([FIRST]), existsSync(file)]).toEqual([[], false]);
    expect(readFloats(tensor)).toEqual(values);
  });
});

describe('damage', () => {
  it.each([
    ['changed', (file: string) => flipByte(file, 7)],
    ['cut', (file: string) => truncate(file, 7)],
    ['deleted', (file: string) => rm(file)],
  ])('stops the reader of a chunk that was %s, and only that chunk is fetched', async (_what, damage) => {
    const { hold, store, base, isIntact } = await heldBase(LLAMA);
    await hold();
    const index = base.layout.layerStarts[1]! + 1;
    await damage(join(store.folder, base.manifest.chunks[index]!.toString()));
    await expect(isIntact()).rejects.toThrow(DamagedChunkError);
    expect([await hold(), await isIntact()]).toEqual([[index], true]);
  });

  it('of an index is repaired without peers', async () => {
    const { hold, file, isIntact } = await heldBase(LLAMA);
    await hold();
    await flipByte(indexPathOf(file), 200);
    await expect(isIntact()).rejects.toThrow(`The index of ${WEIGHTS}`);
    expect([await hold(), await isIntact()]).toEqual([[], true]);
  });

  it('of a whole file costs one chunk, and the weights that were converted from it', async () => {
    const { hold, held, base, chunks, file, cache, store, isIntact } = await heldBase(GPT2);
    await hold();
    await logitsOf(held.files, cache, 'int8');
    await flipByte(file, 50_000);
    const missing = await held.missing(base, 'all');
    expect(missing).toHaveLength(1);
    await store.put(chunks[missing[0]!]!);
    expect([await held.open(base, 'all'), await held.open(base, 'all')]).toEqual([true, false]);
    expect([await isIntact(), existsSync(cache), store.allocatedBytes]).toEqual([true, false, 0]);
  });

  it('of a whole file is never sent to a peer', async () => {
    const { hold, base, file, store } = await heldBase(GPT2);
    await hold();
    await flipByte(file, 50_000);
    const sent = await Promise.all(base.manifest.chunks.map((cid) => store.get(cid)));
    expect(sent.filter((bytes) => bytes === undefined)).toHaveLength(1);
  });

  it.each(['config.json', 'tokenizer.json'])('of %s is repaired, and so is its loss', async (path) => {
    const { hold, held } = await heldBase(LLAMA);
    await hold();
    for (const damage of [(file: string) => flipByte(file, 3), rm]) {
      await damage(join(held.files, path));
      await hold();
      expect(await readFile(join(held.files, path), 'utf8')).toBe(await readFile(join(LLAMA, path), 'utf8'));
    }
  });
});
