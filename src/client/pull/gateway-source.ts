/** Asks the HTTP gateways of pods for blocks. It only carries bytes: `fetchBlocks` checks them. */
import { PORTS } from '../../api/index.ts';
import { type PieceReader, pieceReader } from '../../lib/codec/index.ts';
import { MAX_MANIFEST_BYTES } from '../../network/chunks/index.ts';
import { readBytes, refusalOf } from '../pod/exchange.ts';
import { requestOverTunnel } from '../pod/over-tunnel.ts';
import type { Tunnels } from '../pod/tunnels.ts';
import type { BlockOptions, WantedBlock } from './fetch-blocks.ts';

const second = 1000;
/** Time limit for one block, also within an answer that has several. */
const BLOCK_TIMEOUT_MS = 30 * second;
const LIMITS = { what: 'a block', timeoutMs: BLOCK_TIMEOUT_MS, maxBytes: MAX_MANIFEST_BYTES } as const;
/** An error message may be longer than a short block. */
const MAX_ERROR_BYTES = 4096;
const LENGTH_BYTES = 4;

export function gatewaySource(
  tunnels: Pick<Tunnels, 'to' | 'refusal'>,
): Pick<BlockOptions, 'protocol' | 'askTogether' | 'giveUpMs'> {
  async function get(pod: string, path: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const request = { method: 'GET', path, signal };
    const { statusCode, body } = await requestOverTunnel(tunnels, { pod, port: PORTS.blocks }, request);
    if (statusCode === 200) return body;
    throw new Error(refusalOf(statusCode, await readBytes(body, MAX_ERROR_BYTES)));
  }
  return {
    giveUpMs: BLOCK_TIMEOUT_MS,
    protocol: {
      ...LIMITS,
      request: async (pod, { cid }, { maxBytes, signal }) =>
        readBytes(await get(pod, `/ipfs/${cid}?format=raw`, signal), Math.max(maxBytes, MAX_ERROR_BYTES)),
    },
    askTogether(blocks: readonly WantedBlock[], signal) {
      let answer: PieceReader | undefined;
      return {
        ...LIMITS,
        async request(pod, block, { maxBytes }) {
          answer ??= pieceReader(await get(pod, `/blocks?cids=${blocks.map(({ cid }) => cid).join(',')}`, signal));
          const bytes = await nextBlock(answer, maxBytes);
          // A connection can be used again only after the end of its answer.
          if (block === blocks.at(-1)) await readBytes(answer.rest(), 0);
          return bytes;
        },
      };
    },
  };
}

/** Reads a length, and that many bytes. Undefined for a block that was left out. */
async function nextBlock(answer: PieceReader, maxBytes: number): Promise<Uint8Array | undefined> {
  const head = Buffer.alloc(LENGTH_BYTES);
  await answer.fill(head);
  const length = head.readUInt32BE();
  if (length > maxBytes) throw new Error(`a block of the answer is longer than ${maxBytes} bytes`);
  return length === 0 ? undefined : answer.fill(Buffer.allocUnsafeSlow(length));
}
