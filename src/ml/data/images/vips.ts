/**
 * Decodes images with libvips, in a thread that all callers share. The memory of WebAssembly never shrinks, so the thread ends soon after
 * the last image, and at once after one that has taken much memory. Call these functions only within `inDecoderTurn`.
 */
import { systemClock } from '../../../lib/base/index.ts';
import { startWorker, Thread } from '../../../lib/threads/index.ts';
import { fromData, safe } from '../safe-text.ts';
import { FATAL_WARNINGS } from './jpeg.ts';
import type { ImageFile, Picture } from './picture.ts';
import { withoutMetadata } from './png.ts';
import { UnreadableImageError } from './unreadable.ts';
import type { VipsAnswer, VipsOptions, VipsRequest } from './vips-worker.ts';

const IDLE_MS = 3_000;
/** The largest images take a few seconds. */
const DECODE_MS = 300_000;
/** An image that holds more gets a thread of its own with more memory, if its header tells all that it needs. */
const MAX_SHARED_BYTES = 64_000_000;
/** The smallest size at which a JPEG can be decoded is an eighth. */
const MAX_JPEG_SHRINK = 8;

/** A thread that keeps its process alive only while it works. */
class VipsThread {
  readonly #worker: ReturnType<typeof startWorker>;
  readonly #thread: Thread<VipsRequest>;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(workerData: VipsOptions) {
    const entry = new URL('./vips-worker.ts', import.meta.url);
    this.#worker = startWorker(entry, { name: 'images', heapMb: 64, workerData });
    this.#thread = new Thread(this.#worker, {
      clock: systemClock,
      stoppedError: (what, options) => new Error(`The thread that decodes images ${what}.`, options),
    });
  }

  get isStopped(): boolean {
    return this.#thread.isStopped;
  }

  async close(): Promise<void> {
    // The process must not end while a caller waits for this.
    this.#worker.ref();
    await this.#thread.close();
  }

  /** One call at a time. */
  async decode({ bytes: file, header }: ImageFile, shrink: number): Promise<VipsAnswer> {
    // This copy is moved to the thread, which frees it as soon as libvips has its own.
    const bytes = header.format === 'PNG' ? withoutMetadata(file) : new Uint8Array(file);
    const options = { silenceMs: DECODE_MS, transfer: [bytes.buffer] };
    clearTimeout(this.#idleTimer);
    this.#worker.ref();
    try {
      const answer = await this.#thread.call<VipsAnswer>({ bytes, header, shrink }, options);
      if (!answer.hadRoom || answer.isBloated) await this.#thread.close();
      return answer;
    } catch (error) {
      // WebAssembly cannot be trusted after it has aborted.
      await this.#thread.close();
      throw error;
    } finally {
      this.#worker.unref();
      this.#idleTimer = setTimeout(() => void this.#thread.close(), IDLE_MS).unref();
    }
  }
}

let shared: VipsThread | undefined;

/** Ends the shared thread, to make room for another decoder. */
export async function releaseVips(): Promise<void> {
  await shared?.close();
  shared = undefined;
}

/**
 * Whether an image fits into the memory must not depend on earlier ones, which can leave it fragmented. libwebp reports a lack of memory as it
 * reports damage. So a new thread decides on each image that may have lacked room, with more memory if that is safe.
 */
async function decodeAsFirst(file: ImageFile, shrink: number): Promise<VipsAnswer> {
  const { heldBytes, maxTableBytes } = file.header;
  const isPredictable = maxTableBytes === undefined;
  if (!isPredictable || heldBytes <= MAX_SHARED_BYTES) {
    const used = shared?.isStopped === false ? shared : undefined;
    shared = used ?? new VipsThread({ isRoomy: false });
    // If the error is not caused by earlier images, it comes again.
    const answer = await shared.decode(file, shrink).catch(() => undefined);
    const isFinal = used === undefined && (answer?.picture !== undefined || !isPredictable);
    if (answer !== undefined && (answer.hadRoom || isFinal)) return answer;
  }
  await releaseVips();
  const own = new VipsThread({ isRoomy: isPredictable });
  return own.decode(file, shrink).finally(() => own.close());
}

function ask(file: ImageFile, shrink: number): Promise<VipsAnswer> {
  return decodeAsFirst(file, shrink).catch((cause: unknown) => {
    throw new Error(`The decoder has failed on ${file.name}`, { cause });
  });
}

/**
 * Decodes an image, or the first frame of an animation. JPEG and WebP images are rotated according to their EXIF data.
 * @throws UnreadableImageError if it is damaged, or needs more memory than the thread has
 */
export async function decodeWithVips(file: ImageFile): Promise<Picture> {
  const { name, header, shrink } = file;
  const { picture, messages, hadRoom } = await ask(file, shrink);
  // Many cameras write files that cause harmless warnings.
  if (picture !== undefined && !messages.some((line) => FATAL_WARNINGS.test(line))) return picture;
  const why = messages[0] ?? 'it has no pixels, or needs too much memory';
  // libwebp reports a lack of memory as it reports damage.
  const advice =
    hadRoom || header.maxTableBytes === undefined
      ? ''
      : ' If it is intact, it needs too much memory: save it as a JPEG.';
  throw new UnreadableImageError(
    'DataMalformed',
    safe`${name} is a damaged ${header.format} (${fromData(why.slice(0, 200))}). Save or copy it again.${advice}`,
  );
}

/** Whether all the data of a JPEG can be read without a warning. */
export async function isFlawless(jpeg: ImageFile): Promise<boolean> {
  const { picture, messages } = await ask(jpeg, MAX_JPEG_SHRINK);
  return picture !== undefined && messages.length === 0;
}
