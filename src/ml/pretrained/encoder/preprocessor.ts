import { z } from 'zod';
import type { Resampling } from '../../data/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { malformed } from '../errors.ts';
import { requireSettings, unsupported } from './settings.ts';

const FILE = 'preprocessor_config.json';

const side = z.int().min(1).max(2048);
const sizeField = z.union([side, z.record(z.string(), side.nullable())]);
const perChannel = (value: z.ZodNumber) => z.union([value, z.array(value).length(3)]);
const schema = z.looseObject({
  image_processor_type: z.string().nullish(),
  feature_extractor_type: z.string().nullish(),
  do_resize: z.boolean().nullish(),
  size: sizeField.nullish(),
  resample: z.int().nullish(),
  do_center_crop: z.boolean().nullish(),
  crop_size: sizeField.nullish(),
  do_rescale: z.boolean().nullish(),
  rescale_factor: z.number().positive().nullish(),
  do_normalize: z.boolean().nullish(),
  image_mean: perChannel(z.number()).nullish(),
  image_std: perChannel(z.number().positive()).nullish(),
});

/** The defaults of the image processors in transformers. */
const PROCESSORS = {
  ViT: { resample: 2, isCropped: false, mean: 0.5, std: 0.5 },
  Bit: {
    resample: 3,
    isCropped: true,
    mean: [0.48145466, 0.4578275, 0.40821073],
    std: [0.26862954, 0.26130258, 0.27577711],
  },
};
const DEFAULT_SIDE = 224;
/** By their numbers in Pillow. */
const FILTERS: Readonly<Record<number, Resampling['filter']>> = { 2: 'bilinear', 3: 'bicubic' };

type Size = Resampling['crop'];

/** How an image becomes the input of a model. */
export interface Preprocessor {
  /** A size, or the length of the shorter side. */
  readonly resize: Size | number;
  readonly filter: Resampling['filter'];
  readonly crop: Size;
  /** The input for a value from 0 to 255. */
  normalized(value: number, channel: number): number;
}

/** @throws PretrainedError */
export async function readPreprocessor(checkpoint: Checkpoint): Promise<Preprocessor> {
  const config = await checkpoint.json(FILE, schema);
  if (config === undefined) throw malformed(`The model has no ${FILE}`);
  requireSettings(FILE, config, { do_resize: true, do_pad: false });
  const type =
    config.image_processor_type ?? config.feature_extractor_type ?? (checkpoint.family === 'vit' ? 'ViT' : 'Bit');
  const kind = type.replace(/(ImageProcessor(Fast|Pil)?|FeatureExtractor)$/, '');
  if (kind !== 'ViT' && kind !== 'Bit')
    throw unsupported(FILE, 'image_processor_type', type, 'ViTImageProcessor or BitImageProcessor');
  const defaults = PROCESSORS[kind];
  const filter = FILTERS[config.resample ?? defaults.resample];
  if (filter === undefined) throw unsupported(FILE, 'resample', config.resample, '2 (bilinear) or 3 (bicubic)');
  const resize = sizeOf('size', config.size ?? DEFAULT_SIDE, kind === 'ViT');
  const isCropped = config.do_center_crop ?? defaults.isCropped;
  const crop = isCropped ? sizeOf('crop_size', config.crop_size ?? DEFAULT_SIDE, true) : resize;
  if (typeof crop === 'number') throw unsupported(FILE, 'do_center_crop', isCropped, 'one size for all images');
  const least = typeof resize === 'number' ? { height: resize, width: resize } : resize;
  if (crop.height > least.height || crop.width > least.width)
    throw unsupported(FILE, 'crop_size', crop, 'a crop that fits into the resized image');
  const factor = config.do_rescale === false ? 1 : (config.rescale_factor ?? 1 / 255);
  const [mean, std] =
    config.do_normalize === false ? [0, 1] : [config.image_mean ?? defaults.mean, config.image_std ?? defaults.std];
  const at = (values: number | readonly number[], channel: number): number =>
    typeof values === 'number' ? values : (values[channel] ?? 0);
  return {
    resize,
    filter,
    crop,
    normalized: (value, channel) => (value * factor - at(mean, channel)) / at(std, channel),
  };
}

/** @param isSquare whether a single number means both sides, or the shorter one */
function sizeOf(key: string, size: z.output<typeof sizeField>, isSquare: boolean): Size | number {
  if (typeof size === 'number') return isSquare ? { height: size, width: size } : size;
  const { height, width, shortest_edge } = size;
  const count = Object.values(size).filter(Boolean).length;
  if (height && width && count === 2) return { height, width };
  if (shortest_edge && count === 1) return shortest_edge;
  throw unsupported(FILE, key, size, 'height and width, or shortest_edge');
}
