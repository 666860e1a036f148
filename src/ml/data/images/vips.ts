/**
 * Decodes images with libvips, in a thread that all callers share. The memory of WebAssembly never shrinks, so the thread ends soon after
 * the last image.
 */
import { systemClock } from '../../../lib/base/index.ts';
import { startWorker, Thread } from '../../../lib/threads/index.ts';
import { FATAL_WARNINGS } from './jpeg.ts';
import type { ImageFile, Picture } from './picture.ts';
import { withoutMetadata } from './png.ts';
import { UnreadableImageError } from './unreadable.ts';
import type { VipsAnswer, VipsRequest } from './vips-worker.ts';

const IDLE_MS = 3_000;
/** The largest images take a few seconds. */
const DECODE_MS = 300_000;
/** The smallest size at which a JPEG can be decoded is an eighth. */
const MAX_JPEG_SHRINK = 8;

/** A thread that keeps its process alive only while it works. */
class VipsThread {
  readonly #worker = startWorker(new URL('./vips-worker.ts', import.meta.url), { name: 'images', heapMb: 64 });
  readonly #thread = new Thread<VipsRequest>(this.#worker, {
    clock: systemClock,
    stoppedError: (what, options) => new Error(`The thread that decodes images ${what}.`, options),
  });
  #idleTimer: NodeJS.Timeout | undefined;

  get isStopped(): boolean {
    return this.#thread.isStopped;
  }

  /** One call at a time. */
  async decode(request: VipsRequest): Promise<VipsAnswer> {
    clearTimeout(this.#idleTimer);
    this.#worker.ref();
    try {
      const answer = await this.#thread.call<VipsAnswer>(request, { silenceMs: DECODE_MS });
      if (!answer.hadRoom) await this.#thread.close();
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
let lastCall: Promise<unknown> = Promise.resolve();

/**
 * Whether an image fits into the memory must not depend on earlier ones, which can leave it fragmented. libwebp reports a lack of memory as it
 * reports damage. So a new thread decides on each image that has failed or has made the memory grow.
 */
async function decodeAsFirst(request: VipsRequest): Promise<VipsAnswer> {
  if (shared !== undefined && !shared.isStopped) {
    // If the error is not caused by earlier images, it comes again.
    const answer = await shared.decode(request).catch(() => undefined);
    if (answer?.hadRoom) return answer;
  }
  shared = new VipsThread();
  return shared.decode(request);
}

function ask({ bytes, name, header }: ImageFile, shrink: number): Promise<VipsAnswer> {
  const call = lastCall.then(() =>
    decodeAsFirst({ bytes: header.format === 'PNG' ? withoutMetadata(bytes) : bytes, header, shrink }),
  );
  // The next call must not keep the pixels of this one alive, nor fail with it.
  lastCall = Promise.allSettled([call]).then(() => undefined);
  return call.catch((cause: unknown) => {
    throw new Error(`The decoder has failed on ${name}`, { cause });
  });
}

/**
 * Decodes an image, or the first frame of an animation. JPEG and WebP images are rotated according to their EXIF data.
 * @param shrink divides width and height: 1, 2, 4 or 8
 * @throws UnreadableImageError if it is damaged, or needs more memory than the thread has
 */
export async function decodeWithVips(file: ImageFile, shrink: number): Promise<Picture> {
  const { name, header } = file;
  const { picture, messages } = await ask(file, shrink);
  // Many cameras write files that cause harmless warnings.
  if (picture !== undefined && !messages.some((line) => FATAL_WARNINGS.test(line))) return picture;
  const why = messages[0] ?? 'it has no pixels, or needs too much memory';
  throw new UnreadableImageError(
    'DataMalformed',
    `${name} is a damaged ${header.format} (${why.slice(0, 200)}). Save or copy it again.`,
  );
}

/** Whether all the data of a JPEG can be read without a warning. */
export async function isFlawless(jpeg: ImageFile): Promise<boolean> {
  const { picture, messages } = await ask(jpeg, MAX_JPEG_SHRINK);
  return picture !== undefined && messages.length === 0;
}
