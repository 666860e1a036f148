/** Both ends of ROUND_PROTOCOL, which carries the frame of a round in parts. */
import { randomBytes } from 'node:crypto';
import { errorMessage } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { Refusal } from '../../../network/overlay/index.ts';
import { ask, type Requester } from '../../../network/protocol/index.ts';
import { ROUND_PART_BYTES, ROUND_PROTOCOL, type RoundPart } from '../../member-protocols.ts';
import { discardFrame, type Frame, type GrowingFrame, openFrame, type RoundFiles } from './round-files.ts';

/** What each part says about its frame. */
export type RoundHead = Omit<RoundPart, 'id' | 'bytes' | 'offset' | 'part'>;

/** A frame keeps its id when it is sent again, so that the receiver can go on where it was. */
const ids = new WeakMap<Frame, string>();

/** Sends the parts that the peer asks for, one at a time. @throws RequestError, MalformedError, or the disk's error */
export async function sendRound(
  network: Requester,
  peer: string,
  { frame, ...head }: RoundHead & { readonly frame: Frame },
  signal: AbortSignal,
): Promise<void> {
  const id = ids.get(frame) ?? randomBytes(8).toString('hex');
  ids.set(frame, id);
  using opened = openFrame(frame);
  const bytes = frame.byteLength;
  const memory = new Uint8Array(Math.min(bytes, ROUND_PART_BYTES));
  for (let offset = 0; offset < bytes; ) {
    const part = memory.subarray(0, opened.read(offset, memory));
    const { next } = await ask(network, peer, ROUND_PROTOCOL, { ...head, id, bytes, offset, part }, { signal });
    // Otherwise a peer could ask for the same parts for ever. One that has restarted gets the first part with the next attempt.
    if (next <= offset) throw new Error(`the peer has not taken the part at byte ${offset} of the weights`);
    offset = next;
  }
}

/** Gets a complete frame. @returns whether it keeps the frame, which is discarded otherwise */
export type OnFrame = (peer: string, frame: Frame, head: RoundHead) => boolean;

interface Taken {
  readonly next: number;
  /** Present once it is complete. */
  readonly frame?: Frame;
}

interface Arriving {
  readonly id: string;
  readonly bytes: number;
  readonly growing: GrowingFrame;
  received: number;
}

/** Joins the parts that peers send to one learner. It holds one unfinished frame for each peer. */
export class RoundArrivals {
  readonly #files: Pick<RoundFiles, 'begin'>;
  readonly #maxBytes: number;
  readonly #onFrame: OnFrame;
  readonly #arriving = new Map<string, Arriving>();
  /** The peers whose part is being written. */
  readonly #writing = new Set<string>();
  #isClosed = false;

  /** @param maxBytes the size of the largest frame that the learner's tensors can have */
  constructor(files: Pick<RoundFiles, 'begin'>, maxBytes: number, onFrame: OnFrame) {
    this.#files = files;
    this.#maxBytes = maxBytes;
    this.#onFrame = onFrame;
  }

  /** @returns the offset of the part that is needed next; the size of the frame once it is complete @throws Refusal */
  async receivePart(peer: string, sent: RoundPart): Promise<number> {
    const { next, frame } = await this.#take(peer, sent);
    if (this.#isClosed) {
      discardFrame(frame);
      throw new Refusal('not-here', 'this validator has stopped training the model');
    }
    if (frame !== undefined && !this.#onFrame(peer, frame, sent)) discardFrame(frame);
    return next;
  }

  async #take(peer: string, sent: RoundPart): Promise<Taken> {
    const { bytes, offset, part } = sent;
    if (bytes > this.#maxBytes)
      throw new Refusal('malformed', `the message has ${bytes} bytes, the limit for this model is ${this.#maxBytes}`);
    if (part.length === 0 || part.length !== Math.min(ROUND_PART_BYTES, bytes - offset))
      throw new Refusal('malformed', `a part of ${part.length} bytes cannot be at byte ${offset} of ${bytes}`);
    if (this.#writing.has(peer)) throw new Refusal('busy', 'the previous part is still being written');
    this.#writing.add(peer);
    try {
      return await this.#write(peer, sent);
    } catch (error) {
      await this.#abandon(peer);
      throw new Refusal(
        'not-here',
        `the volume of this validator cannot take the weights (${errorCode(error) ?? errorMessage(error)})`,
      );
    } finally {
      this.#writing.delete(peer);
      if (this.#isClosed) await this.#abandon(peer);
    }
  }

  /** Deletes the unfinished frames. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const idle = [...this.#arriving.keys()].filter((peer) => !this.#writing.has(peer));
    await Promise.all(idle.map((peer) => this.#abandon(peer)));
  }

  async #write(peer: string, { id, bytes, offset, part }: RoundPart): Promise<Taken> {
    let arriving = this.#arriving.get(peer);
    if (arriving?.id !== id || arriving.bytes !== bytes) {
      await this.#abandon(peer);
      if (offset > 0) return { next: 0 };
      if (part.length === bytes) return { next: bytes, frame: part };
      arriving = { id, bytes, growing: await this.#files.begin(bytes), received: 0 };
      this.#arriving.set(peer, arriving);
    }
    if (offset !== arriving.received) return { next: arriving.received };
    await arriving.growing.append(part);
    arriving.received += part.length;
    if (arriving.received < bytes) return { next: arriving.received };
    const frame = await arriving.growing.finish();
    this.#arriving.delete(peer);
    return { next: bytes, frame };
  }

  async #abandon(peer: string): Promise<void> {
    const arriving = this.#arriving.get(peer);
    this.#arriving.delete(peer);
    await arriving?.growing.abandon();
  }
}
