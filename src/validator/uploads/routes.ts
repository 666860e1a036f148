import type { FastifyInstance } from 'fastify';
import { errorMessage } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { isVolumeFull } from '../../lib/disk/index.ts';
import { DataError } from '../../ml/data/index.ts';
import { UPLOAD_CHUNK_BYTES, WrongBytesError } from '../../network/chunks/index.ts';
import { refuse } from '../json-server.ts';
import { NoRoomError } from '../volume/budget.ts';
import { NotWantedError, type UploadStore } from './upload-store.ts';

const BYTES = 'application/octet-stream';

/**
 * `PUT /uploads/<upload>/<block>` stores a block. The answer to the manifest, whose CID is that of the upload, lists the missing chunks; all
 * others are on disk then. No route reads data.
 * @param onWhole called when a client has finished an upload
 */
export function serveUploads(http: FastifyInstance, store: UploadStore, onWhole?: () => void): void {
  http.addContentTypeParser(BYTES, { parseAs: 'buffer' }, (_request, body, done) => done(null, body));
  http.put<{ Params: { upload: string; block: string } }>(
    '/uploads/:upload/:block',
    { bodyLimit: UPLOAD_CHUNK_BYTES },
    async ({ params: { upload, block }, body }, reply) => {
      if (!(body instanceof Uint8Array)) return refuse(reply, 415, `Send the block as ${BYTES}.`);
      try {
        await store.put(upload, block, body);
        if (block !== upload) return {};
        await store.flush();
        const missing = store.missing(upload);
        if (missing.length === 0) onWhole?.();
        return { missing };
      } catch (error) {
        return refuse(reply, statusOf(error), errorMessage(error));
      }
    },
  );
}

function statusOf(error: unknown): number {
  if (error instanceof NotWantedError) return 409;
  if (error instanceof WrongBytesError || error instanceof MalformedError || error instanceof DataError) return 400;
  return error instanceof NoRoomError || isVolumeFull(error) ? 507 : 500;
}
