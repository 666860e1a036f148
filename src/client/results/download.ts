/** Gets the blocks of a job's result from the endpoints of a network. */
import type { CID } from 'multiformats/cid';
import { MalformedError } from '../../lib/codec/index.ts';
import {
  decodeBlockReply,
  encodeResultRequest,
  MAX_BLOCK_REPLY_BYTES,
  RESULT_PROTOCOL,
} from '../../network/chunks/index.ts';
import { shown } from '../../network/joint/index.ts';
import { type BuyerNode, RequestError } from '../../network/overlay/index.ts';
import { decodeCertificate, MAX_CERTIFICATE_BYTES } from '../../network/trust/index.ts';
import { reasonOf } from '../errors.ts';
import type { BlockOptions } from '../pull/fetch-blocks.ts';

const TIMEOUT_MS = 30_000;
/** Bytes of a reply besides its block. */
const OVERHEAD_BYTES = 64;

export class ResultDownload {
  readonly #node: BuyerNode;
  readonly #job: number;
  /** Endpoints that have answered. */
  readonly #answered = new Set<string>();

  constructor(node: BuyerNode, job: number) {
    this.#node = node;
    this.#job = job;
  }

  /** The bytes are not checked yet. */
  readonly ask: BlockOptions['ask'] = async (endpoint, { cid, bytes }, signal) => {
    const block = await this.#request(endpoint, cid, bytes ?? MAX_BLOCK_REPLY_BYTES, signal);
    if (block === undefined) throw new Error('it does not have the block');
    return block;
  };

  /** The certificate of a version, if a validator still has it. Its signatures cannot be weighed without the charter. */
  async certificate(version: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    for (const endpoint of this.#answered) {
      const bytes = await this.#request(endpoint, undefined, MAX_CERTIFICATE_BYTES, signal).catch(() => undefined);
      signal.throwIfAborted();
      try {
        if (bytes !== undefined && decodeCertificate(bytes).version === version) return bytes;
      } catch (error) {
        if (!(error instanceof MalformedError)) throw error;
      }
    }
    return undefined;
  }

  async #request(
    endpoint: string,
    cid: CID | undefined,
    maxBytes: number,
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    const options = { timeoutMs: TIMEOUT_MS, maxReplyBytes: maxBytes + OVERHEAD_BYTES, signal };
    try {
      const reply = await this.#node.request(
        endpoint,
        RESULT_PROTOCOL.id,
        encodeResultRequest(this.#job, cid),
        options,
      );
      this.#answered.add(endpoint);
      return decodeBlockReply(reply);
    } catch (error) {
      throw new Error(shown(whyNot(error)));
    }
  }
}

function whyNot(error: unknown): string {
  if (!(error instanceof RequestError)) return reasonOf(error);
  const detail = error.message.slice(error.message.indexOf(`: ${error.kind}: `) + error.kind.length + 4);
  if (error.kind !== 'unreachable' || /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UNREACH|time|identity key/i.test(detail))
    return detail;
  return 'it closed the connection, as it does for a peer id that none of its jobs names';
}
