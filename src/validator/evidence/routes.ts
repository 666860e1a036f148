import type { IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { z } from 'zod';
import { MalformedError } from '../../lib/codec/index.ts';
import { checkApiKey } from '../../ml/serving/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { type EvidenceStore, isAgainstMember, readEvidence, showEvidence } from '../../network/trust/index.ts';
import { refuse } from '../json-server.ts';
import type { AccusationInbox } from './accusation-inbox.ts';
import type { SendingPace } from './accusation-protocol.ts';
import type { Judgement } from './accusations.ts';
import { reportOf } from './announcements.ts';
import type { ConvictionStore } from './conviction-store.ts';

export interface EvidenceRoutesOptions {
  readonly doubleVotes: Pick<EvidenceStore, 'list' | 'add'>;
  readonly convictions: Pick<ConvictionStore, 'list' | 'proof'>;
  readonly inbox: Pick<AccusationInbox, 'submit' | 'clientWaitMs'>;
  readonly charter: () => Charter | undefined;
  /** Size of the largest accusation that could be true here. */
  readonly maxBytes: () => number;
  readonly pace: SendingPace;
}

const submitted = z.object({ accusation: z.string() });

/** `GET /v1/evidence` lists evidence, `GET /v1/evidence/<id>` gives an accusation, and `POST /v1/evidence` takes evidence of any kind. */
export function serveEvidence(http: FastifyInstance, options: EvidenceRoutesOptions): void {
  const { doubleVotes, convictions, charter, pace } = options;
  http.get('/v1/evidence', async () => ({
    evidence: doubleVotes.list().map(showEvidence),
    convictions: convictions.list().map((one) => ({ ...reportOf(one), network: one.network })),
  }));
  http.get<{ Params: { id: string } }>('/v1/evidence/:id', async ({ params, headers }, reply) => {
    const conviction = convictions.list().find(({ id }) => id === params.id);
    if (conviction?.reason === 'FalseSum')
      return refuse(reply, 403, 'This evidence has weights of single owners, so only validators get it.');
    if (conviction?.reason === 'ForgedAnswer') {
      // It contains somebody's request, so it is protected like the model.
      const model = charter()?.models.find(({ uid }) => uid === conviction.model);
      if (model === undefined) return refuse(reply, 404, 'The model of this evidence does not exist any more.');
      if (checkApiKey(model, headers) !== undefined)
        return refuse(reply, 401, `This evidence needs the API key of model "${model.name}".`);
    }
    if (conviction !== undefined && !pace.take('http', conviction.bytes)) return busy(reply, 1000);
    const proof = conviction && (await convictions.proof(conviction));
    if (proof === undefined) return refuse(reply, 404, 'This validator does not have this accusation.');
    return reply.type('application/vnd.ipld.dag-cbor').send(proof);
  });
  void http.register(async (scope) => takeEvidence(scope, options));
}

/** The body is read only if it can be checked now, and only one at a time. */
function takeEvidence(http: FastifyInstance, options: EvidenceRoutesOptions): void {
  const { inbox, maxBytes } = options;
  let isTaking = false;
  http.removeAllContentTypeParsers();
  http.addContentTypeParser('application/json', (_request, _body, done) => done(null));
  http.post('/v1/evidence', async ({ raw }, reply) => {
    if (isTaking || inbox.clientWaitMs() > 0) return busy(reply, inbox.clientWaitMs());
    isTaking = true;
    try {
      const limit = Math.ceil((maxBytes() * 4) / 3);
      const body = await bodyOf(raw, limit);
      if (body === undefined) return refuse(reply, 413, `Evidence about these models has at most ${limit} bytes.`);
      const gone = new AbortController();
      reply.raw.once('close', () => gone.abort());
      return (await judge(JSON.parse(body), options, gone.signal)) ?? busy(reply, inbox.clientWaitMs());
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof MalformedError)) throw error;
      return refuse(reply, 400, 'The body is not valid evidence. Send what "murmur evidence get" writes.');
    } finally {
      isTaking = false;
    }
  });
}

async function judge(json: unknown, options: EvidenceRoutesOptions, gone: AbortSignal): Promise<Judgement | undefined> {
  const accusation = submitted.safeParse(json).data?.accusation;
  if (accusation !== undefined) return options.inbox.submit(Buffer.from(accusation, 'base64'), gone);
  const evidence = readEvidence(json);
  if (!isAgainstMember(evidence, options.charter()))
    return { finding: 'undecided', why: 'No validator of this network has the stake key that has voted twice.' };
  await options.doubleVotes.add(evidence);
  return { finding: 'proven', why: 'The stake key has signed both votes.' };
}

/** Undefined if it is too long. */
async function bodyOf(request: IncomingMessage, maxBytes: number): Promise<string | undefined> {
  if (Number(request.headers['content-length']) > maxBytes) return undefined;
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    size += part.byteLength;
    if (size > maxBytes) return undefined;
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

function busy(reply: FastifyReply, waitMs: number): FastifyReply {
  const seconds = Math.max(1, Math.ceil(waitMs / 1000));
  return refuse(reply.header('retry-after', seconds), 429, `Busy with other evidence. Try again in ${seconds} s.`);
}
