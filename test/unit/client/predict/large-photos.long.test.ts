import { describe, expect, it } from 'vitest';
import { rawRecords } from '../../../../src/client/predict/raw-inputs.ts';
import { decodePhoto, resampled } from '../../../../src/ml/data/index.ts';
import { noisyPng } from '../../ml/data/images/photo-files.ts';
import { webp } from '../../ml/data/images/webp-files.ts';

async function sent(bytes: Buffer): Promise<Buffer> {
  const [record] = await Array.fromAsync(
    rawRecords({ name: 'photo', bytes, instances: undefined, async close() {} }, { modality: 'image', onNote() {} }),
  );
  return Buffer.from((record!.instance as { b64: string }).b64, 'base64');
}

/** What the preprocessor of DINOv2 makes of a photo of 3:2. */
const seen = async (file: Buffer): Promise<Uint8Array> =>
  resampled(await decodePhoto(file), {
    size: { width: 384, height: 256 },
    crop: { width: 224, height: 224 },
    filter: 'bicubic',
  });

describe('a photo for a pretrained model', () => {
  it('is sent as it is if it fits into a request', async () => {
    expect(await sent(webp('lossy'))).toEqual(webp('lossy'));
  });

  it('is scaled down otherwise, and the model sees almost the same pixels', async () => {
    const photo = noisyPng(1500, 1000, 128);
    const smaller = await sent(photo);
    expect(photo.length).toBeGreaterThan(3_000_000);
    expect(smaller.length).toBeLessThan(3_000_000);
    const [before, after] = [await seen(photo), await seen(smaller)];
    const difference = before.reduce((sum, value, i) => sum + Math.abs(value - after[i]!), 0) / before.length;
    expect(difference).toBeLessThan(2);
  });
});
