import { expect, it } from 'vitest';
import { rawRecords } from '../../../../src/client/predict/raw-inputs.ts';
import { decodePhoto } from '../../../../src/ml/data/index.ts';
import { greyJpeg } from '../../ml/data/images/photo-files.ts';

it('sends a JPEG of more than 3 MB in a form that fits into a request', async () => {
  const jpeg = greyJpeg(64, 48);
  // Comments make the file large without the time that millions of pixels take.
  const comment = Buffer.concat([Uint8Array.of(0xff, 0xfe, 0xff, 0xff), Buffer.alloc(0xffff - 2, ' ')]);
  const bytes = Buffer.concat([jpeg.subarray(0, 2), ...Array<Buffer>(50).fill(comment), jpeg.subarray(2)]);
  const file = { name: 'photo.jpg', bytes, instances: undefined, async close() {} };
  const [record] = await Array.fromAsync(rawRecords(file, { modality: 'image', onNote() {} }));
  const sent = Buffer.from((record!.instance as { b64: string }).b64, 'base64');
  expect(sent.length).toBeLessThan(3_000_000);
  expect(await decodePhoto(sent)).toMatchObject({ width: 64, height: 48 });
});
