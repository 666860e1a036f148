/** Gets the blocks of a job's result from the endpoints of a network. */
import type { CID } from 'multiformats/cid';
import { MalformedError } from '../../lib/codec/index.ts';
import { type FetchSource, RESULT_PROTOCOL, type WantedByCid } from '../../network/chunks/index.ts';
import { shown } from '../../network/joint/index.ts';
import { type BuyerNode, RequestError } from '../../network/overlay/index.ts';
import { ask } from '../../network/protocol/index.ts';
import { decodeCertificate, MAX_CERTIFICATE_BYTES } from '../../network/trust/index.ts';
import { reasonOf } from '../errors.ts';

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

  /** Its peers are the endpoints. */
  readonly source: FetchSource<WantedByCid> = {
    what: 'a block of the result',
    timeoutMs: RESULT_PROTOCOL.timeoutMs,
    maxBytes: RESULT_PROTOCOL.reply.maxBytes,
    request: (endpoint, { cid }, { maxBytes, signal }) => this.#request(endpoint, cid, maxBytes, signal),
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
    const options = { maxReplyBytes: maxBytes + OVERHEAD_BYTES, signal };
    try {
      const bytes = await ask(this.#node, endpoint, RESULT_PROTOCOL, { job: this.#job, ...(cid && { cid }) }, options);
      this.#answered.add(endpoint);
      return bytes;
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
