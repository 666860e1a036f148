/** The thread of libvips. As WebAssembly, it gives the same pixels on all processors, and a hostile file cannot reach other memory. */
import Vips from 'wasm-vips';
import { serve } from '../../../lib/threads/index.ts';
import type { ImageHeader, Picture } from './picture.ts';

export interface VipsRequest {
  readonly bytes: Uint8Array;
  readonly header: ImageHeader;
  /** Divides width and height. */
  readonly shrink: number;
}

type Pixels = Picture & { readonly data: Uint8Array<ArrayBuffer> };

export interface VipsAnswer {
  /** Absent if the image is damaged, or needs too much memory. */
  readonly picture?: Pixels | undefined;
  /** Errors, and warnings about a JPEG. */
  readonly messages: readonly string[];
  /** Whether the image was decoded within the initial memory. Otherwise the result may depend on what earlier images have left in it. */
  readonly hadRoom: boolean;
}

/** The types of Node lack it. */
declare const WebAssembly: {
  Memory: new (pages: { initial: number; maximum: number; shared: boolean }) => { grow(pages: number): number };
};

const PAGE_BYTES = 64 * 1024;
const pagesOf = (mebibytes: number): number => (mebibytes * 1024 * 1024) / PAGE_BYTES;
/** What wasm-vips starts with. A page takes memory only when it is written. */
const INITIAL_PAGES = pagesOf(256);
/**
 * Enough for the largest images that `checkedImage` accepts, in files of 32 MiB, since the allocator reserves more than it writes. Which files are
 * unreadable depends on it, so it must stay.
 */
const MAX_PAGES = pagesOf(768);

const memory = new WebAssembly.Memory({ initial: INITIAL_PAGES, maximum: MAX_PAGES, shared: true });
const pagesNow = (): number => memory.grow(0);

/** wasm-vips creates a memory that can grow to 2 GiB, and has no option for another. So it gets ours from the constructor. */
async function startVips(): Promise<typeof Vips> {
  const { Memory } = WebAssembly;
  WebAssembly.Memory = new Proxy(Memory, { construct: () => memory });
  try {
    return await Vips({
      // Without the libraries for HEIF, JPEG XL and SVG.
      dynamicLibraries: [],
      preRun(module) {
        // It would print warnings, without the name of the file.
        module.ENV.VIPS_WARNING = '0';
      },
    });
  } finally {
    WebAssembly.Memory = Memory;
  }
}

const vips = await startVips();
vips.concurrency(1);
vips.Cache.max(0);

function decode(request: VipsRequest): Pixels | undefined {
  using images = new DisposableStack();
  const { header, shrink } = request;
  const loaded = images.use(load(request));
  // Nothing is decoded yet, and the limits were checked with the size in the header.
  if (loaded.width * loaded.height > header.width * header.height) return undefined;
  // Unlike the other decoders, that of PNG cannot scale.
  const isPng = header.format === 'PNG';
  const small = isPng ? images.use(loaded.shrink(shrink, shrink, { ceil: true })) : loaded;
  const bytes = images.use(small.cast('uchar', { shift: true }));
  // Rotating needs all lines at once.
  const upright = isPng ? bytes : images.use(images.use(bytes.copyMemory()).autorot());
  const { width, height, bands } = upright;
  const samples = upright.writeToMemory();
  const data = header.isCmyk ? rgbaOfCmyk(samples) : rgbaOf(samples, bands);
  return { width, height, data, maxValue: 255 };
}

/** Only the loader of the detected format sees the bytes. */
function load({ bytes, header, shrink }: VipsRequest): Vips.Image {
  const options = { access: 'sequential', fail_on: 'error' };
  switch (header.format) {
    case 'JPEG':
      return vips.Image.jpegloadBuffer(bytes, { ...options, shrink });
    case 'WebP':
      return vips.Image.webploadBuffer(bytes, { ...options, scale: 1 / shrink });
    case 'PNG':
      return vips.Image.pngloadBuffer(bytes, options);
  }
}

/** @param bands 1 for grey and 3 for colour, or one more with alpha */
function rgbaOf(samples: ArrayLike<number>, bands: number): Uint8Array<ArrayBuffer> {
  const data = new Uint8Array((samples.length / bands) * 4).fill(255);
  const [isGrey, hasAlpha] = [bands < 3, bands % 2 === 0];
  for (let from = 0, to = 0; to < data.length; from += bands, to += 4) {
    for (let colour = 0; colour < 3; colour++) data[to + colour] = samples[isGrey ? from : from + colour] as number;
    if (hasAlpha) data[to + 3] = samples[from + bands - 1] as number;
  }
  return data;
}

/** Converts without a colour profile, as Pillow does: red is what cyan and black leave of white. */
function rgbaOfCmyk(inks: ArrayLike<number>): Uint8Array<ArrayBuffer> {
  const data = new Uint8Array(inks.length).fill(255);
  for (let at = 0; at < data.length; at += 4) {
    const light = 255 - (inks[at + 3] as number);
    for (let colour = 0; colour < 3; colour++)
      data[at + colour] = Math.round(((255 - (inks[at + colour] as number)) * light) / 255);
  }
  return data;
}

/** What libvips says about a damaged file. @throws other errors, which may not be the fault of the file */
function messagesOf(error: unknown): readonly string[] {
  const [type, text]: unknown[] = Object(error).message ?? [];
  if (type !== 'vips::Error') throw error;
  if (/thread/i.test(String(text))) throw new Error(String(text));
  return [...new Set(String(text).trim().split('\n'))].filter((line) => !line.startsWith('unable to '));
}

/** libvips keeps warnings until it adds them to an error, which could be that of another image. So an error is caused here. */
function takeWarnings(): readonly string[] {
  try {
    vips.Image.webploadBuffer(new Uint8Array(1)).delete();
    return [];
  } catch (error) {
    return messagesOf(error).filter((line) => line.startsWith('VipsJpeg'));
  }
}

function answer(request: VipsRequest): VipsAnswer {
  try {
    return { picture: decode(request), messages: takeWarnings(), hadRoom: pagesNow() === INITIAL_PAGES };
  } catch (error) {
    // This throws if the machine has refused memory below the limit, which is not the fault of the file.
    memory.grow(MAX_PAGES - pagesNow());
    return { messages: messagesOf(error), hadRoom: false };
  }
}

serve<VipsRequest, VipsAnswer>(answer, ({ picture }) => (picture === undefined ? [] : [picture.data.buffer]));
