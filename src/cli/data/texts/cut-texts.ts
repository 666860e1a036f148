/** Counts the texts that are too long for a base: with its tokenizer if the hub gives that in time, or else by an estimate. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Io } from '../../io.ts';
import { baseAmong, ENGLISH_BASES, MULTILINGUAL_BASES } from './bases.ts';

/** For all small files of a base. They have 9 MB for the multilingual one. */
const HUB_TIMEOUT_MS = 10_000;
/** What is assumed of a base whose files are not at hand. */
const LEAST_LIMIT = 64;
const USUAL_LIMIT = 512;
/** A text has at most a token for each of its bytes, and these for its start and end. */
const EXTRA_TOKENS = 3;
/** About one token each: a Chinese or Japanese character, up to seven other letters, up to three digits, or any other sign. */
const ESTIMATED_TOKEN = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]|\p{L}[\p{L}\p{M}]{0,6}|\d{1,3}|\S/gu;

/** As in `architecture.pretrained`. */
export interface BaseSource {
  readonly hub?: string | undefined;
  readonly revision?: string | undefined;
  readonly endpoint?: string | undefined;
}

export interface CutTexts {
  readonly count: number;
  readonly maxTokens: number;
  /** What is estimated, if the tokenizer was not at hand. */
  readonly estimated?: 'count' | 'count and limit';
}

type HubIo = Pick<Io, 'env' | 'signal'>;

export const isOffline = ({ env }: Pick<Io, 'env'>): boolean => /^(1|true|yes|on)$/i.test(env.HF_HUB_OFFLINE ?? '');

/** The hub is asked only if a text may be too long. Throws only when `io.signal` is aborted. */
export async function cutTextsOf(texts: readonly string[], base: BaseSource, io: HubIo): Promise<CutTexts> {
  const known = (baseAmong(ENGLISH_BASES, base.hub) ?? baseAmong(MULTILINGUAL_BASES, base.hub))?.maxTokens;
  const maxTokens = known ?? USUAL_LIMIT;
  if (texts.every((text) => Buffer.byteLength(text) + EXTRA_TOKENS <= (known ?? LEAST_LIMIT)))
    return { count: 0, maxTokens };
  const counted = await countWithTokenizer(texts, base, io);
  if (counted !== undefined) return counted;
  const isLong = (text: string): boolean => (text.match(ESTIMATED_TOKEN)?.length ?? 0) + EXTRA_TOKENS > maxTokens;
  return { count: texts.filter(isLong).length, maxTokens, estimated: known ? 'count' : 'count and limit' };
}

async function countWithTokenizer(
  texts: readonly string[],
  { hub, revision, endpoint }: BaseSource,
  io: HubIo,
): Promise<CutTexts | undefined> {
  // The hub of this user may have other files under the same name.
  const isElsewhere = endpoint !== undefined && endpoint !== io.env.HF_ENDPOINT;
  if (hub === undefined || isElsewhere || isOffline(io)) return undefined;
  const { openCheckpoint, openEncoder } = await import('../../../ml/pretrained/index.ts');
  const { downloadFromHub } = await import('../../../client/hub.ts');
  const scratch = await mkdtemp(join(tmpdir(), 'murmur-tokenizer-'));
  try {
    const signal = AbortSignal.any([io.signal, AbortSignal.timeout(HUB_TIMEOUT_MS)]);
    const wanted = { repository: hub, revision, scratch, hasWeights: false };
    const folder = await downloadFromHub(wanted, { env: io.env, signal });
    const { prepareWithDetails, maxTokens } = await openEncoder(await openCheckpoint(folder, { hasWeights: false }));
    let count = 0;
    for (const text of texts) count += Number((await prepareWithDetails(text)).isTruncated);
    return { count, maxTokens };
  } catch {
    io.signal.throwIfAborted();
    // No fault of the hub, a proxy or the files is worth ending the command for a note. Validators report those that they meet too.
    return undefined;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}
