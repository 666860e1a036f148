import type { CID } from 'multiformats/cid';
import {
  type ChunkStore,
  checkedChunks,
  FetchStalledError,
  type Manifest,
  MissingChunkError,
  PIECE_BYTES,
  PIECE_PROTOCOL,
  pieceProof,
  RESULT_PROTOCOL,
} from '../../network/chunks/index.ts';
import type { Charter, CharterJob } from '../../network/membership/index.ts';
import {
  type ProtocolHandler,
  type ProtocolServer,
  Refusal,
  refusalIfMalformed,
  serve,
} from '../../network/overlay/index.ts';
import { encodeCertificate } from '../../network/trust/index.ts';
import type { CertificateStore } from '../volume/certificates.ts';
import type { KeptResults, Result } from './kept-results.ts';

export interface AnswerResultsOptions {
  readonly overlay: ProtocolServer;
  readonly charter: () => Charter | undefined;
  readonly results: Pick<KeptResults, 'of' | 'chunk'>;
  readonly store: Pick<ChunkStore, 'get'>;
  readonly certificates: Pick<CertificateStore, 'list'>;
  /** Whether a chunk may leave the owner's fleet. Other owners can attest a manifest that lists any CID. */
  readonly isShared: (chunk: CID, version: Manifest) => boolean;
}

/** Gives buyers the results of their jobs, and the operator the pieces that it needs for storage challenges. */
export function answerResults(options: AnswerResultsOptions): void {
  const { overlay, charter, results, store, certificates, isShared } = options;
  const jobOf = (id: number) => charter()?.chain?.work.find((job) => job.id === id);

  const resultOf = async (job: CharterJob, signal: AbortSignal): Promise<Result> => {
    const result = await results.of(job, signal);
    if (result === undefined) throw new Refusal('not-here', `it knows no result of job ${job.id} yet`);
    return result;
  };

  serve(
    overlay,
    RESULT_PROTOCOL,
    refusing(async ({ job: id, cid }, from, signal) => {
      const job = jobOf(id);
      if (job?.peerId !== from) throw new Refusal('not-allowed', `it has no job ${id} that names your peer id`);
      const result = await resultOf(job, signal);
      if (cid === undefined) {
        const found = certificates.list(result.manifest.model).find(({ version }) => version === result.cid.toString());
        return found && encodeCertificate(found);
      }
      if (cid.equals(result.cid) || result.parents.includes(cid.toString())) return store.get(cid);
      const index = result.chunks.get(cid.toString());
      if (index === undefined || !isShared(cid, result.manifest))
        throw new Refusal('not-here', `the block is not part of the result that it knows for job ${id}`);
      return results.chunk(result, cid, index, signal);
    }),
  );

  serve(
    overlay,
    PIECE_PROTOCOL,
    refusing(async ({ job: id, index }, _from, signal) => {
      const job = jobOf(id);
      if (job === undefined) throw new Refusal('not-here', `its charter has no job ${id}`);
      const { manifest } = await resultOf(job, signal);
      if (index * PIECE_BYTES >= manifest.bytes) throw new Refusal('not-here', `the result has no piece ${index}`);
      // Only from the own volume, so that a proof shows that this validator has all bytes. The piece becomes public.
      const chunks = checkedChunks(manifest, async (cid) => {
        signal.throwIfAborted();
        return isShared(cid, manifest) ? store.get(cid) : undefined;
      });
      return pieceProof(chunks, index);
    }),
  );
}

/** Tells the caller that the result is malformed or incomplete here. Otherwise it would only hear that the handler has failed. */
const refusing =
  <Request, Reply>(
    handler: (request: Request, from: string, signal: AbortSignal) => Promise<Reply>,
  ): ProtocolHandler<Request, Reply> =>
  (request, from, signal) =>
    handler(request, from, signal).catch((error: unknown) => {
      if (error instanceof FetchStalledError || error instanceof MissingChunkError)
        throw new Refusal('not-here', 'it lacks blocks of the result');
      throw refusalIfMalformed(error);
    });
