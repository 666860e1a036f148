/** Photos that are made for tests. */
import { PNG } from 'pngjs';

/** A PNG with smooth colours and some noise, which is the same on every run. */
export function noisyPng(width: number, height: number, noise = 16): Buffer {
  const image = new PNG({ width, height });
  let state = 1;
  for (let pixel = 0; pixel < width * height; pixel++) {
    const [x, y] = [(pixel % width) / width, Math.floor(pixel / width) / height];
    const colours = [x, y, x * y];
    for (let channel = 0; channel < 3; channel++) {
      state = (state * 48_271) % 2_147_483_647;
      image.data[pixel * 4 + channel] = Math.floor((colours[channel] ?? 0) * (255 - noise)) + (state % noise);
    }
    image.data[pixel * 4 + 3] = 255;
  }
  return PNG.sync.write(image, { filterType: 0, deflateLevel: 1 });
}

const segment = (marker: number, content: readonly number[]): readonly number[] => [
  ...[0xff, marker, (content.length + 2) >> 8, (content.length + 2) & 255],
  ...content,
];

/** A grey JPEG of any size. Each block of 8 x 8 pixels takes two bits. With `isProgressive`, it has only the header of such a file. */
export function greyJpeg(width: number, height: number, { isProgressive = false } = {}): Buffer {
  const colours = [1, 2, 3];
  const oneCode = [1, ...new Array<number>(15).fill(0), 0];
  const size = [height >> 8, height & 255, width >> 8, width & 255];
  const head = [
    ...[0xff, 0xd8],
    ...segment(0xdb, [0, ...new Array<number>(64).fill(1)]),
    ...segment(isProgressive ? 0xc2 : 0xc0, [8, ...size, 3, ...colours.flatMap((id) => [id, 0x11, 0])]),
    ...segment(0xc4, [0x00, ...oneCode, 0x10, ...oneCode]),
    ...segment(0xda, [3, ...colours.flatMap((id) => [id, 0]), 0, 63, 0]),
  ];
  const blocks = colours.length * Math.ceil(width / 8) * Math.ceil(height / 8);
  return Buffer.concat([Buffer.from(head), Buffer.alloc(Math.ceil(blocks / 4)), Buffer.from([0xff, 0xd9])]);
}

/** A JPEG that ends properly, but lacks some of its data. Only decoding shows that. */
export const withGap = (jpeg: Buffer): Buffer => Buffer.concat([jpeg.subarray(0, -6), jpeg.subarray(-2)]);
