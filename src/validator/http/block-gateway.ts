import { Readable } from 'node:stream';
import type { FastifyInstance } from 'fastify';
import { CID } from 'multiformats/cid';
import { noteGarbage } from '../../lib/threads/index.ts';
import { isBlockCid, parseBlockCid } from '../../network/chunks/index.ts';
import { createServer, refuse } from '../json-server.ts';

const RAW_BLOCK = 'application/vnd.ipld.raw';
/** Maximum number of blocks that are read and hashed concurrently, over all clients: a manifest has up to 4 MiB. */
const MAX_IN_FLIGHT = 16;
/** A CID in base32 has 59 characters, in other bases somewhat more or less. */
const MAX_CID_LENGTH = 128;
const MAX_BATCH_BLOCKS = 64;
const LENGTH_BYTES = 4;

/**
 * Serves `GET /ipfs/<cid>?format=raw`: one block of this validator's store or of a base, as an IPFS trustless gateway. Other blocks
 * are not fetched: the answer is 404, and the client asks another validator. The client checks the bytes.
 * `GET /blocks?cids=<cid>,<cid>` has several such blocks in one answer.
 *
 * Chunks are model weights and HTTP does not encrypt. So this is a separate server that only the pod itself can reach, and users
 * through the API server's port-forward.
 * @param block reads a block and checks its hash; undefined if it is not here. With `memory`, it may read into that, and
 * should not fill a cache
 */
export function createGateway(
  block: (cid: CID, memory?: Uint8Array) => Promise<Uint8Array | undefined>,
): FastifyInstance {
  const http = createServer();
  let inFlight = 0;
  async function read(cid: CID, memory?: Uint8Array): Promise<Uint8Array | 'absent' | 'busy'> {
    if (inFlight >= MAX_IN_FLIGHT) return 'busy';
    inFlight += 1;
    try {
      const bytes = isBlockCid(cid) ? await block(cid, memory) : undefined;
      noteGarbage(bytes?.length ?? 0);
      return bytes ?? 'absent';
    } finally {
      inFlight -= 1;
    }
  }
  /** Each block after its length, which is 0 if it is left out. A block is read only when the client has taken those before it. */
  async function* withLengths(cids: readonly CID[]): AsyncIterable<Uint8Array> {
    let memory = new Uint8Array();
    for (const cid of cids) {
      const found = await read(cid, memory);
      const bytes = typeof found === 'string' ? new Uint8Array() : found;
      const framed = Buffer.allocUnsafe(LENGTH_BYTES + bytes.length);
      framed.set(bytes, framed.writeUInt32BE(bytes.length));
      if (bytes.length > memory.length) memory = new Uint8Array(bytes.length);
      yield framed;
    }
  }
  http.get<{ Params: { cid: string }; Querystring: { format?: unknown } }>('/ipfs/:cid', async (request, reply) => {
    const { format } = request.query;
    const accepted = format === undefined ? String(request.headers.accept ?? '').includes(RAW_BLOCK) : format === 'raw';
    if (!accepted) {
      return reply.code(406).send({ error: `Only raw blocks are served: add ?format=raw, or Accept: ${RAW_BLOCK}.` });
    }
    const cid = cidFrom(request.params.cid);
    if (cid === undefined) {
      return reply.code(400).send({ error: `"${request.params.cid.slice(0, MAX_CID_LENGTH)}" is not a CID.` });
    }
    const etag = `"${cid}.raw"`;
    void reply.headers({
      'cache-control': 'public, max-age=29030400, immutable',
      etag,
      'x-ipfs-path': `/ipfs/${cid}`,
      'x-content-type-options': 'nosniff',
    });
    if (request.headers['if-none-match']?.includes(etag) === true) return reply.code(304).send();
    const answer = (code: number, error: string) =>
      reply.code(code).headers({ 'cache-control': 'no-store' }).removeHeader('etag').send({ error });
    const bytes = await read(cid);
    if (bytes === 'busy')
      return answer(503, 'Too many blocks are being read. Try again in a second, or ask another validator.');
    if (bytes === 'absent') return answer(404, `This validator does not have block ${cid}. Another one may have it.`);
    return reply
      .type(RAW_BLOCK)
      .header('content-disposition', `attachment; filename="${cid}.bin"`)
      .send(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  });
  http.get<{ Querystring: { cids?: unknown } }>('/blocks', { exposeHeadRoute: false }, ({ query }, reply) => {
    const names = typeof query.cids === 'string' ? query.cids.split(',') : [''];
    const cids = names.slice(0, MAX_BATCH_BLOCKS).flatMap((name) => parseBlockCid(name) ?? []);
    if (cids.length < names.length)
      return refuse(
        reply,
        400,
        `cids must have 1 to ${MAX_BATCH_BLOCKS} CIDs of blocks in base32, with commas between them.`,
      );
    return reply
      .type('application/octet-stream')
      .headers({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' })
      .send(Readable.from(withLengths(cids), { objectMode: false, highWaterMark: 0 }));
  });
  return http;
}

function cidFrom(text: string): CID | undefined {
  if (text.length > MAX_CID_LENGTH) return undefined;
  try {
    return CID.parse(text);
  } catch {
    return undefined; // any other text
  }
}
