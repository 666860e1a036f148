/** The thread of libvips. As WebAssembly, it gives the same pixels on all processors, and a hostile file cannot reach other memory. */
import { workerData } from 'node:worker_threads';
import Vips from 'wasm-vips';
import { serve, usedBytes } from '../../../lib/threads/index.ts';
import type { ImageHeader, Picture } from './picture.ts';

export interface VipsOptions {
  /** Whether the thread is for one large image whose header tells all that it needs. */
  readonly isRoomy: boolean;
}

export interface VipsRequest {
  readonly bytes: Uint8Array<ArrayBuffer>;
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
  /** Whether the initial memory was enough. Otherwise the result may depend on what earlier images have left in it. */
  readonly hadRoom: boolean;
  /** Whether the process has grown so much that the thread should end. */
  readonly isBloated: boolean;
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
 * The lower limit is for small images and for lossless WebP, whose data can fill all the memory that there is, whatever their header says.
 * The higher one is for other large images. Their header bounds what they write, but the allocator reserves twice as much.
 * Which files are unreadable depends on these limits, so they must stay.
 */
const MAX_PAGES = pagesOf((workerData as VipsOptions).isRoomy ? 1024 : 336);
/** If an image needs less, the memory can grow by what it asks for. So one that fails before any growth is damaged. */
const SAFE_BYTES = 30_000_000;
const MAX_KEPT_BYTES = 128_000_000;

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
const startBytes = usedBytes();

function decode(request: VipsRequest): Pixels | undefined {
  using images = new DisposableStack();
  const { header, shrink } = request;
  const loaded = images.use(load(request, images));
  // Nothing is decoded yet, and the limits were checked with the size in the header.
  if (loaded.width * loaded.height > header.width * header.height) return undefined;
  // Unlike the other decoders, that of PNG cannot scale.
  const isPng = header.format === 'PNG';
  const small = isPng ? images.use(loaded.shrink(shrink, shrink, { ceil: true })) : loaded;
  const bytes = images.use(small.cast('uchar', { shift: true }));
  // Rotating needs all lines at once.
  const isTurned = !isPng && loaded.getTypeof('orientation') !== 0 && loaded.getInt('orientation') !== 1;
  const upright = isTurned ? images.use(images.use(bytes.copyMemory()).autorot()) : bytes;
  const { width, height, bands } = upright;
  const samples = upright.writeToMemory();
  const data = header.isCmyk ? rgbaOfCmyk(samples) : rgbaOf(samples, bands);
  (samples.buffer as ArrayBuffer).transfer(0);
  return { width, height, data, maxValue: 255 };
}

/** Lets libvips read a file in parts. Of a buffer, it would make three copies. */
function sourceOf(bytes: Uint8Array): Vips.Source {
  const source = new vips.SourceCustom();
  let at = 0;
  source.onRead = (length) => {
    const part = bytes.subarray(at, at + Number(length));
    at += part.length;
    return part;
  };
  source.onSeek = (offset, whence) => {
    // As in lseek: from the start, the current place, or the end.
    at = ([0, at, bytes.length][whence] ?? 0) + Number(offset);
    return at;
  };
  return source;
}

/** Only the loader of the detected format sees the bytes. */
function load({ bytes, header, shrink }: VipsRequest, used: DisposableStack): Vips.Image {
  const options = { access: 'sequential', fail_on: 'error' };
  switch (header.format) {
    case 'JPEG':
      return vips.Image.jpegloadSource(used.use(sourceOf(bytes)), { ...options, shrink });
    case 'WebP':
      // libwebp needs the whole file at once, so libvips copies it in any case.
      try {
        return vips.Image.webploadBuffer(bytes, { ...options, scale: 1 / shrink });
      } finally {
        bytes.buffer.transfer(0);
      }
    case 'PNG':
      return vips.Image.pngloadSource(used.use(sourceOf(bytes)), options);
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
  const state = () => ({ hadRoom: pagesNow() === INITIAL_PAGES, isBloated: usedBytes() - startBytes > MAX_KEPT_BYTES });
  try {
    return { picture: decode(request), messages: takeWarnings(), ...state() };
  } catch (error) {
    const { heldBytes, maxTableBytes = 0 } = request.header;
    // An allocation that was refused leaves no trace. This throws if the machine refuses memory below the limit, which is not the fault of the file.
    if (heldBytes + maxTableBytes > SAFE_BYTES || pagesNow() > INITIAL_PAGES) memory.grow(MAX_PAGES - pagesNow());
    return { messages: messagesOf(error), ...state() };
  } finally {
    if (!request.bytes.buffer.detached) request.bytes.buffer.transfer(0);
  }
}

serve<VipsRequest, VipsAnswer>(answer, ({ picture }) => (picture === undefined ? [] : [picture.data.buffer]));
