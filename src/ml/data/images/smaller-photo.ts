import { PNG } from 'pngjs';
import { decodePhoto } from './photo.ts';
import { resampled } from './resample.ts';

/** Such as 1000 x 750. Even noise then takes less than 2.4 MB. */
const MAX_PIXELS = 750_000;
/** Colour type and filter, by their numbers in PNG. */
const RGB = 2;
const PAETH = 4;

/**
 * A PNG of less than 2.4 MB that a pretrained model sees almost as it sees the file. The file is decoded as on a validator.
 * @throws BadInputError if it is damaged or too large
 */
export async function smallerPhoto(file: Uint8Array): Promise<Uint8Array> {
  const photo = await decodePhoto(file);
  const [shorter, longer] = [Math.min(photo.width, photo.height), Math.max(photo.width, photo.height)];
  const newShorter = Math.min(shorter, Math.floor(Math.sqrt((MAX_PIXELS * shorter) / longer)));
  // Models round the longer side down. With a ratio just below 3:2, they would get 383 x 256 pixels instead of 384 x 256.
  const scaled = (side: number): number => Math.ceil((side * newShorter) / shorter);
  const size = { width: scaled(photo.width), height: scaled(photo.height) };
  const data = Buffer.from(resampled(photo, { size, crop: size, filter: 'bicubic' }));
  const options = { colorType: RGB, inputColorType: RGB, inputHasAlpha: false, filterType: PAETH } as const;
  return PNG.sync.write(Object.assign(new PNG(), size, { data }), options);
}
