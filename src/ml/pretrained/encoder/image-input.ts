import { BadInputError, decodePhoto, resampled } from '../../data/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { malformed } from '../errors.ts';
import type { ImageNetwork, Input } from './family.ts';
import { poolingFeeds, poolOf } from './pooling.ts';
import { type Preprocessor, readPreprocessor } from './preprocessor.ts';

const MAX_PATCHES = 4096;
/** The time for resizing depends on the longer side, even if most of it is cropped. */
const MAX_ASPECT_RATIO = 200;

/** Decodes, resizes and normalizes images for a network, and cuts them into patches. @throws PretrainedError */
export async function imageInput(checkpoint: Checkpoint, network: ImageNetwork): Promise<Input> {
  const { resize, filter, crop, normalized } = await readPreprocessor(checkpoint);
  const { patchSize, sizes } = network;
  const grid = { rows: Math.floor(crop.height / patchSize), columns: Math.floor(crop.width / patchSize) };
  const patches = grid.rows * grid.columns;
  if (patches < 1 || patches > MAX_PATCHES)
    throw malformed(
      `preprocessor_config.json makes images of ${patches} patches, but 1 to ${MAX_PATCHES} are possible`,
    );
  const values = 3 * patchSize ** 2;
  const maxTokens = 1 + patches;
  return {
    maxTokens,
    pooling: 'cls',
    isNormalized: false,
    async prepare(input) {
      if (!(input instanceof Uint8Array))
        throw new BadInputError('This model reads images, not texts. Send a PNG, JPEG or WebP file.');
      const photo = await decodePhoto(input);
      const pixels = resampled(photo, { size: resizedSize(photo, resize), crop, filter });
      // In the order of the convolution's kernel: patch, channel, row, column.
      const result = new Float32Array(patches * values);
      let at = 0;
      for (let patch = 0; patch < patches; patch++) {
        const corner = (Math.floor(patch / grid.columns) * crop.width + (patch % grid.columns)) * patchSize;
        for (let channel = 0; channel < 3; channel++)
          for (let y = 0; y < patchSize; y++)
            for (let x = 0; x < patchSize; x++)
              result[at++] = normalized(pixels[(corner + y * crop.width + x) * 3 + channel] ?? 0, channel);
      }
      return { input: result, isTruncated: false };
    },
    encode(layers) {
      const { g } = layers;
      const hidden = network.encode(layers, g.input('patches', 'float32', ['batch', patches, values]), grid);
      return poolOf(g, g.reshape(hidden, [-1, maxTokens, sizes.size]), sizes.size);
    },
    feeds(batch) {
      const data = new Float32Array(batch.length * patches * values);
      for (const [row, image] of batch.entries()) data.set(image, row * patches * values);
      return { patches: { shape: [batch.length, patches, values], data }, ...poolingFeeds(batch.map(() => maxTokens)) };
    },
  };
}

function resizedSize({ width, height }: Preprocessor['crop'], resize: Preprocessor['resize']): Preprocessor['crop'] {
  if (typeof resize !== 'number') return resize;
  const shorter = Math.min(width, height);
  if (Math.max(width, height) > MAX_ASPECT_RATIO * shorter) {
    throw new BadInputError(
      `The image is ${width} x ${height}, but one side may be at most ${MAX_ASPECT_RATIO} times the other. Crop it.`,
    );
  }
  return { width: Math.floor((resize * width) / shorter), height: Math.floor((resize * height) / shorter) };
}
