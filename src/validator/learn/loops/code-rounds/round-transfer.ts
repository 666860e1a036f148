/** Both ends of ROUND_PROTOCOL, which carries the frame of a round in parts. */
import { randomBytes } from 'node:crypto';
import { errorMessage } from '../../../../lib/base/index.ts';
import { MalformedError } from '../../../../lib/codec/index.ts';
import { errorCode } from '../../../../lib/disk/index.ts';
import { Refusal } from '../../../../network/overlay/index.ts';
import { ask, type Requester } from '../../../../network/protocol/index.ts';
import { type NextPart, ROUND_PART_BYTES, ROUND_PROTOCOL, type RoundPart } from '../../../member-protocols.ts';
import { discardFrame, type Frame, type GrowingFrame, holdFrame, openFrame, type RoundFiles } from '../round-files.ts';
import { restoreFrame } from './round-difference.ts';
import type { Message } from './round-mail.ts';

/** What each part says about its frame. */
type RoundHead = Omit<RoundPart, 'id' | 'base' | 'bytes' | 'offset' | 'part'>;

/** A frame keeps its id when it is sent again, so that the receiver can go on where it was. */
const ids = new WeakMap<Frame, string>();

/**
 * Names the base of a difference that may have unrounded numbers. Release 0.5.0 would misread those. It knows no frame of this name, and so
 * asks for the whole one. Its own differences name the plain id.
 */
const baseNameOf = (id: string): string => `${id}/2`;

function idOf(frame: Frame): string {
  const id = ids.get(frame) ?? randomBytes(8).toString('hex');
  ids.set(frame, id);
  return id;
}

/**
 * Sends the difference of a message, or its whole frame if the peer cannot use that.
 * @returns the size of what the peer has taken @throws RequestError, MalformedError, or the disk's error
 */
export async function sendRound(
  network: Requester,
  peer: string,
  { message, ...about }: Pick<RoundHead, 'model' | 'rows' | 'run'> & { readonly message: Message },
  signal: AbortSignal,
): Promise<number> {
  const { age, bytes: whole, isChange, isBase, difference } = message;
  const head = { ...about, round: age, id: idOf(whole), ...(isChange && { isChange }), ...(isBase && { isBase }) };
  /** Sends the parts that the peer asks for, one at a time. @returns false if it lacks the base */
  const send = async (frame: Frame, base?: Frame): Promise<boolean> => {
    using opened = openFrame(frame);
    const fields = { ...head, ...(base && { base: baseNameOf(idOf(base)) }), bytes: frame.byteLength };
    const memory = new Uint8Array(Math.min(fields.bytes, ROUND_PART_BYTES));
    for (let offset = 0; offset < fields.bytes; ) {
      const part = memory.subarray(0, opened.read(offset, memory));
      const { next, lacksBase } = await ask(network, peer, ROUND_PROTOCOL, { ...fields, offset, part }, { signal });
      if (lacksBase && base !== undefined) return false;
      // Otherwise a peer could ask for the same parts for ever. One that has restarted gets the first part with the next attempt.
      if (next <= offset) throw new Error(`the peer has not taken the part at byte ${offset} of the weights`);
      offset = next;
    }
    return true;
  };
  const isShorter = difference !== undefined && difference.bytes.byteLength < whole.byteLength;
  if (isShorter && (await send(difference.bytes, difference.base))) return difference.bytes.byteLength;
  await send(whole);
  return whole.byteLength;
}

/** Gets a complete frame. @returns whether it keeps the frame, which is discarded otherwise */
export type OnFrame = (peer: string, frame: Frame, head: RoundHead & Pick<RoundPart, 'bytes'>) => boolean;

interface Taken extends NextPart {
  /** Present once it is complete. */
  readonly frame?: Frame;
}

interface Arriving {
  readonly id: string;
  readonly bytes: number;
  readonly growing: GrowingFrame;
  received: number;
}

/** Joins the parts that peers send to one learner. For each peer, it holds one unfinished frame, and the base of the next difference. */
export class RoundArrivals {
  readonly #files: Pick<RoundFiles, 'begin' | 'collect'>;
  readonly #maxBytes: number;
  readonly #onFrame: OnFrame;
  readonly #arriving = new Map<string, Arriving>();
  readonly #bases = new Map<string, { readonly id: string; readonly frame: Frame }>();
  /** The peers whose part is being written. */
  readonly #writing = new Set<string>();
  #isClosed = false;

  /** @param maxBytes the size of the largest frame that the learner's tensors can have */
  constructor(files: Pick<RoundFiles, 'begin' | 'collect'>, maxBytes: number, onFrame: OnFrame) {
    this.#files = files;
    this.#maxBytes = maxBytes;
    this.#onFrame = onFrame;
  }

  /** @returns the offset of the part that is needed next; the size of the frame once it is complete @throws Refusal */
  async receivePart(peer: string, sent: RoundPart): Promise<NextPart> {
    const { frame, ...reply } = await this.#take(peer, sent);
    if (this.#isClosed) {
      discardFrame(frame);
      throw new Refusal('not-here', 'this validator has stopped training the model');
    }
    if (frame === undefined) return reply;
    this.#dropBase(peer);
    if (sent.isBase) {
      holdFrame(frame);
      this.#bases.set(peer, { id: sent.id, frame });
    }
    if (!this.#onFrame(peer, frame, sent)) discardFrame(frame);
    return reply;
  }

  async #take(peer: string, sent: RoundPart): Promise<Taken> {
    const { bytes, offset, part } = sent;
    if (bytes > this.#maxBytes)
      throw new Refusal('malformed', `the message has ${bytes} bytes, the limit for this model is ${this.#maxBytes}`);
    if (part.length === 0 || part.length !== Math.min(ROUND_PART_BYTES, bytes - offset))
      throw new Refusal('malformed', `a part of ${part.length} bytes cannot be at byte ${offset} of ${bytes}`);
    if (this.#writing.has(peer)) throw new Refusal('busy', 'the previous part is still being written');
    const kept = this.#bases.get(peer);
    const names = kept === undefined ? [] : [kept.id, baseNameOf(kept.id)];
    if (sent.base !== undefined && !names.includes(sent.base)) return { next: 0, lacksBase: true };
    this.#writing.add(peer);
    try {
      const taken = await this.#write(peer, sent);
      if (taken.frame === undefined || sent.base === undefined || kept === undefined) return taken;
      const restoring = restoreFrame(taken.frame, kept.frame, this.#files, this.#maxBytes);
      return { ...taken, frame: await restoring.finally(() => discardFrame(taken.frame)) };
    } catch (error) {
      await this.#abandon(peer);
      // The whole frame needs less room on the volume than a base, a difference and their sum.
      this.#dropBase(peer);
      if (error instanceof MalformedError) throw new Refusal('malformed', error.message);
      throw new Refusal(
        'not-here',
        `the volume of this validator cannot take the weights (${errorCode(error) ?? errorMessage(error)})`,
      );
    } finally {
      this.#writing.delete(peer);
      if (this.#isClosed) await this.#abandon(peer);
    }
  }

  /** Deletes the unfinished frames and the bases. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const peer of this.#bases.keys()) this.#dropBase(peer);
    const idle = [...this.#arriving.keys()].filter((peer) => !this.#writing.has(peer));
    await Promise.all(idle.map((peer) => this.#abandon(peer)));
  }

  async #write(peer: string, { id, bytes, offset, part }: RoundPart): Promise<Taken> {
    let arriving = this.#arriving.get(peer);
    if (arriving?.id !== id || arriving.bytes !== bytes) {
      await this.#abandon(peer);
      if (offset > 0) return { next: 0 };
      if (part.length === bytes) return { next: bytes, frame: part };
      arriving = { id, bytes, growing: await this.#files.begin(), received: 0 };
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

  #dropBase(peer: string): void {
    discardFrame(this.#bases.get(peer)?.frame);
    this.#bases.delete(peer);
  }

  async #abandon(peer: string): Promise<void> {
    const arriving = this.#arriving.get(peer);
    this.#arriving.delete(peer);
    await arriving?.growing.abandon();
  }
}
