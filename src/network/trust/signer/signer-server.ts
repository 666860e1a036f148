import Fastify, { type FastifyBaseLogger, type FastifyInstance, type FastifyReply, LogController } from 'fastify';
import { errorMessage } from '../../../lib/base/index.ts';
import { isNoteVote } from '../votes/note-vote.ts';
import type { Vote } from '../votes/vote.ts';
import type { GapGuard } from './gap-guard.ts';
import type { ProtectionStore } from './protection.ts';
import { DoubleVoteError, ProtectionTakenError, TooFarError } from './protection-errors.ts';
import {
  MAX_BODY_BYTES,
  type SignerHistory,
  type SignerIdentity,
  type SignerRefusal,
  voteBodySchema,
} from './signer-api.ts';
import { consentOf, hasServedAnother, type SignerTerms } from './terms.ts';
import { ruleOn } from './vote-rules.ts';
import type { VoteSigner } from './vote-signer.ts';
import { RemoteSignerError } from './vote-signer.ts';

/** A key and its slashing protection. */
export interface Signing {
  readonly key: VoteSigner;
  readonly protection: ProtectionStore;
  /** Needed together with `terms`. */
  readonly gaps?: GapGuard;
}

export interface SignerServerOptions {
  /** The key, or the reason why it cannot be used yet. */
  readonly signing: () => Signing | { readonly waiting: string };
  readonly log: FastifyBaseLogger;
  /** Reads the charter. Without it, the signer votes under any name and consents to nothing. */
  readonly terms?: (() => Promise<SignerTerms>) | undefined;
  /** Unix milliseconds. */
  readonly clock?: () => number;
  /** Called with each vote for a height before its signature is sent. If it fails, the signature is not sent. */
  readonly onVote?: (vote: Vote) => Promise<void>;
}

const STATUS: Readonly<Record<SignerRefusal, number>> = {
  DoubleVote: 409,
  TooFar: 409,
  OtherKey: 409,
  OtherNetwork: 409,
  HistoryGap: 409,
  NoConsent: 409,
  NotReady: 503,
  ProtectionTaken: 503,
  ProtectionFailed: 503,
  KeyUnavailable: 503,
  BadRequest: 400,
};

/**
 * Creates the HTTP server of the signer, which does not listen yet. A request is parsed as a vote and encoded again before it is signed, and
 * a consent is made from the charter alone, so no other message can get a signature.
 */
export function signerServer({ signing, log, terms, clock = Date.now, onVote }: SignerServerOptions): FastifyInstance {
  const server: FastifyInstance = Fastify({
    loggerInstance: log,
    bodyLimit: MAX_BODY_BYTES,
    logController: new LogController({ disableRequestLogging: true }),
    forceCloseConnections: 'idle',
    requestTimeout: 10_000,
    connectionTimeout: 60_000,
  });

  server.setErrorHandler((error, _request, reply) => {
    const status = error instanceof Error && 'statusCode' in error ? error.statusCode : undefined;
    if (typeof status === 'number' && status < 500) return refuse(reply, 'BadRequest', errorMessage(error));
    log.error({ err: error }, 'could not answer a request');
    return refuse(reply, 'ProtectionFailed', 'internal error of the signer, nothing was signed; see its log');
  });

  server.get('/healthz', (_request, reply) => {
    const now = signing();
    if ('waiting' in now) return refuse(reply, 'NotReady', now.waiting);
    if (now.protection.taken)
      return refuse(
        reply,
        'ProtectionTaken',
        'another signer uses the protection store now, so this one has stopped signing',
      );
    return reply.send({ ready: true });
  });

  server.get('/v1/identity', async (_request, reply) => {
    const now = signing();
    if ('waiting' in now) return refuse(reply, 'NotReady', now.waiting);
    const { record, unmarked } = now.protection;
    const gap = terms && (await now.gaps?.check(await terms()));
    return reply.send({ publicKey: now.key.publicKey, record, unmarked, gap } satisfies SignerIdentity);
  });

  server.get('/v1/history', (_request, reply) => {
    const now = signing();
    if ('waiting' in now) return refuse(reply, 'NotReady', now.waiting);
    return reply.send({ publicKey: now.key.publicKey, votes: now.protection.history() } satisfies SignerHistory);
  });

  server.post('/v1/consent', async (_request, reply) => {
    const now = signing();
    if ('waiting' in now) return refuse(reply, 'NotReady', now.waiting);
    const known = await terms?.();
    // The history must be marked as complete before a deposit can exist.
    if (known !== undefined) await now.gaps?.check(known);
    if (known !== undefined && hasServedAnother(known, now.protection.history(), clock()))
      return refuse(reply, 'NoConsent', 'the key has signed for another deployment of this name; replace the key');
    const consent = consentOf(known, now.key.publicKey);
    if (typeof consent === 'string') return refuse(reply, 'NoConsent', consent);
    try {
      const signature = await now.key.consent(consent);
      log.debug(consent, 'signed the consent to a deposit');
      return reply.send({ signature: Buffer.from(signature).toString('hex') });
    } catch (error) {
      if (error instanceof RemoteSignerError) return refuse(reply, 'KeyUnavailable', error.message);
      throw error;
    }
  });

  server.post('/v1/votes', async (request, reply) => {
    const now = signing();
    if ('waiting' in now) return refuse(reply, 'NotReady', now.waiting);
    const body = voteBodySchema.safeParse(request.body);
    if (!body.success) {
      const issue = body.error.issues[0];
      return refuse(reply, 'BadRequest', `${issue?.path.join('.') || 'the body'}: ${issue?.message ?? 'is not valid'}`);
    }
    const { unsureUpTo = 0, set, voter = now.key.publicKey, ...intent } = body.data;
    if (voter !== now.key.publicKey)
      return refuse(reply, 'OtherKey', `the signer has the key ${now.key.publicKey}, and not ${voter}`);
    const vote: Vote = set === undefined ? { v: 1, ...intent, voter } : { v: 2, ...intent, set, voter };
    if (!now.key.formats.includes(vote.v))
      return refuse(reply, 'KeyUnavailable', `the remote signer of this key cannot sign votes of version ${vote.v}`);
    try {
      const ruling = await ruleOn(intent, { terms: await terms?.(), gaps: now.gaps, unsureUpTo, now: clock() });
      if ('reason' in ruling) return refuse(reply, ruling.reason, ruling.message);
      const signature = await now.protection.protect(intent, () => now.key.sign(vote), ruling.unsureUpTo);
      if (!isNoteVote(vote)) await onVote?.(vote);
      log.debug({ model: vote.model, age: vote.age, version: vote.version }, 'signed a vote');
      return reply.send({ signature: Buffer.from(signature).toString('hex') });
    } catch (error) {
      if (error instanceof DoubleVoteError) return refuse(reply, 'DoubleVote', error.message);
      if (error instanceof TooFarError) return refuse(reply, 'TooFar', error.message);
      if (error instanceof RemoteSignerError) {
        log.warn({ err: error, model: vote.model, age: vote.age }, 'the remote signer did not sign a vote');
        return refuse(reply, 'KeyUnavailable', error.message);
      }
      log.error({ err: error, model: vote.model, age: vote.age }, 'could not record a vote, so it was not signed');
      if (error instanceof ProtectionTakenError) return refuse(reply, 'ProtectionTaken', error.message);
      const message = errorMessage(error);
      return refuse(reply, 'ProtectionFailed', `the vote could not be recorded, so it was not signed: ${message}`);
    }
  });

  return server;
}

function refuse(reply: FastifyReply, reason: SignerRefusal, message: string): FastifyReply {
  return reply.code(STATUS[reason]).send({ reason, message });
}
