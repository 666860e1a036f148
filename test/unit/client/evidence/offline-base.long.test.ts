import { cp, open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type OfflineBaseOptions, offlineBase } from '../../../../src/client/evidence/offline-base.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../../ml/pretrained/recorded-encoders.ts';
import { folder } from '../../validator/fixtures.ts';
import { BaseFleet } from '../../validator/pretrained/base-fleet.ts';

const BERT = tinyFolder('bert');
const signal = new AbortController().signal;

/** The CID that a validator gives the tiny BERT. */
async function storedCid(): Promise<string> {
  const fleet = await BaseFleet.of(BERT, 1);
  return (await fleet.baseOf(await fleet.start(0))).cid.toString();
}

let stored: Promise<string> | undefined;
async function find(options: Partial<OfflineBaseOptions>, env = {}) {
  stored ??= storedCid();
  const all = { cid: await stored, pretrained: { hub: 'tiny/bert' }, scratch: await folder(), ...options };
  return offlineBase(all, { env, folder: '/', signal });
}

describe('the base for evidence', () => {
  it('is taken from a folder with the signed files, whatever else is in it', async () => {
    const copy = await folder();
    await cp(BERT, copy, { recursive: true });
    await writeFile(join(copy, 'murmuration.json'), '{}');
    expect(await find({ folder: copy })).toMatchObject({ cid: await stored, folder: copy });
    await using weights = await open(join(copy, 'model.safetensors'), 'r+');
    await weights.write('x', 80_000);
    await expect(find({ folder: copy })).rejects.toThrow('but the evidence is about');
  });

  it('names a folder without a model', async () => {
    await expect(find({ folder: await folder() })).rejects.toThrow('has no config.json');
  });

  it('is downloaded only on request, at the pinned commit', async () => {
    await using hub = await MockHub.start({ 'tiny/bert': { folder: BERT, token: 'secret' } });
    const env = { HF_ENDPOINT: hub.url, HF_TOKEN: 'secret' };
    const pretrained = { hub: 'tiny/bert', revision: 'deleted', commit: hub.commit('tiny/bert') };
    await expect(find({ pretrained }, env)).rejects.toMatchObject({ fix: expect.stringContaining('--download') });
    expect(hub.requests).toEqual([]);
    expect((await find({ pretrained, isDownloaded: true }, env)).cid).toBe(await stored);
  });
});
