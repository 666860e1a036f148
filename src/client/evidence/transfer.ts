/** Gets an accusation from validators, and gives evidence to them. */
import { z } from 'zod';
import { jsonIfValid, unlessMalformed } from '../../lib/codec/index.ts';
import { accusationId, MAX_ACCUSATION_BYTES } from '../../network/audit/index.ts';
import { type FetchSource, fetchFromAny, type Wanted } from '../../network/chunks/index.ts';
import { failed, withSource } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { exchange, keyHeaders, type Pod, type PodRequest, printable, refusalOf, unanswered } from '../pod/exchange.ts';
import { type AnyEvidence, evidenceJson, type SignedAccusation, signedAccusation } from './read-evidence.ts';

/** Longer than a validator checks. */
const TIMEOUT_MS = 6 * 60_000;
/** A busy validator is asked again so often, a second apart. */
const TRIES = 5;
const SOMETHING_ELSE = 'it has sent something else';

type Where = Omit<Pod, 'pod'>;

/** The body of an answer with status 200, or why there is none. */
async function ask(
  pod: Pod,
  request: Omit<PodRequest, 'signal'>,
  io: Pick<ClientIo, 'signal' | 'wait'>,
): Promise<Buffer | string> {
  const { signal } = io;
  try {
    for (let tried = 1; ; tried++) {
      const { status, bytes } = await exchange(pod, { ...request, timeoutMs: TIMEOUT_MS, signal });
      if (status === 200) return bytes;
      if (status !== 429 || tried === TRIES) return refusalOf(status, bytes);
      await io.wait(1000, signal);
    }
  } catch (error) {
    return unanswered(error, signal).refusal;
  }
}

/** Asks the pods in turn until one sends the accusation with this id. @throws CommandError */
export async function fetchAccusation(
  where: Where,
  { id, pods, apiKey }: { readonly id: string; readonly pods: readonly string[]; readonly apiKey: string | undefined },
  io: ClientIo,
): Promise<SignedAccusation> {
  const source: FetchSource<Wanted> = {
    what: 'an accusation',
    timeoutMs: TIMEOUT_MS,
    maxBytes: MAX_ACCUSATION_BYTES,
    async request(pod, _wanted, { maxBytes, signal }) {
      const request = { path: `/v1/evidence/${id}`, accept: '*/*', headers: keyHeaders(apiKey), maxBytes };
      const answer = await ask({ ...where, pod }, request, { wait: io.wait, signal });
      if (typeof answer === 'string') throw new Error(answer);
      return answer;
    },
  };
  const fetched = await fetchFromAny(source, { id, idOf: accusationId }, { peers: () => pods, signal: io.signal });
  const found = fetched.kind === 'verified' ? unlessMalformed(() => signedAccusation(fetched.bytes)) : undefined;
  if (found !== undefined) return found;
  // If the bytes with this id are no signed accusation, no other pod can have better ones.
  const refusals =
    fetched.kind === 'verified'
      ? [withSource(fetched.peer, SOMETHING_ELSE)]
      : fetched.failures.map(({ kind, peer, error }) =>
          withSource(peer, kind === 'unanswered' ? error.message : SOMETHING_ELSE),
        );
  throw failed(
    `No validator has sent evidence ${id}: ${refusals.join('; ') || 'none keeps it, since it is too large'}.`,
    'See what else they have: murmur evidence list',
  );
}

const judgementSchema = z.object({ finding: z.enum(['proven', 'refuted', 'undecided']), why: z.string().max(500) });

/** What one validator has made of submitted evidence. */
export interface Submission {
  readonly pod: string;
  readonly finding: z.output<typeof judgementSchema>['finding'];
  readonly why: string;
}

/** Gives evidence to each pod, one after another. The word of one validator is not enough: it may be the accused. */
export async function submitTo(
  where: Where,
  pods: readonly string[],
  evidence: AnyEvidence,
  io: ClientIo,
): Promise<readonly Submission[]> {
  const body = JSON.stringify(evidenceJson(evidence));
  const request = { path: '/v1/evidence', accept: 'application/json', body, maxBytes: 4096, isSlow: true };
  const submissions: Submission[] = [];
  for (const pod of pods) {
    const answer = await ask({ ...where, pod }, request, io);
    const said = typeof answer === 'string' ? undefined : jsonIfValid(answer, judgementSchema);
    const why = said?.why ?? (typeof answer === 'string' ? answer : 'Its answer has an unexpected format.');
    submissions.push({ pod, finding: said?.finding ?? 'undecided', why: printable(why) });
  }
  return submissions;
}
