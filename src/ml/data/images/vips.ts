/**
 * Decodes images with libvips, in a thread that all callers share. The memory of WebAssembly never shrinks, so the thread ends soon after
 * the last image.
 */
import { systemClock } from '../../../lib/base/index.ts';
import { startWorker, Thread } from '../../../lib/threads/index.ts';
import { FATAL_WARNINGS } from './jpeg.ts';
import type { ImageFile, Picture } from './picture.ts';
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
  #openCalls = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  get isStopped(): boolean {
    return this.#thread.isStopped;
  }

  async decode(request: VipsRequest): Promise<VipsAnswer> {
    clearTimeout(this.#idleTimer);
    this.#openCalls++;
    this.#worker.ref();
    try {
      return await this.#thread.call<VipsAnswer>(request, { silenceMs: DECODE_MS });
    } catch (error) {
      // WebAssembly cannot be trusted after it has aborted.
      await this.#thread.close();
      throw error;
    } finally {
      if (--this.#openCalls === 0) {
        this.#worker.unref();
        this.#idleTimer = setTimeout(() => void this.#thread.close(), IDLE_MS).unref();
      }
    }
  }
}

let shared: VipsThread | undefined;

async function ask({ bytes, name, header }: ImageFile, shrink: number): Promise<VipsAnswer> {
  if (shared === undefined || shared.isStopped) shared = new VipsThread();
  return shared.decode({ bytes, header, shrink }).catch((cause: unknown) => {
    throw new Error(`The decoder has failed on ${name}`, { cause });
  });
}

/**
 * Decodes an image, or the first frame of an animation. JPEG and WebP images are rotated according to their EXIF data.
 * @param shrink divides width and height: 1, 2, 4 or 8
 * @throws UnreadableImageError if it is damaged
 */
export async function decodeWithVips(file: ImageFile, shrink: number): Promise<Picture> {
  const { name, header } = file;
  const { picture, messages } = await ask(file, shrink);
  // Many cameras write files that cause harmless warnings.
  if (picture !== undefined && !messages.some((line) => FATAL_WARNINGS.test(line))) return picture;
  const why = messages[0] ?? 'no pixels';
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
