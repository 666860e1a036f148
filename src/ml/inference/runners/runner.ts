import type { NamedTensor } from '../../learning/index.ts';
import {
  type Constraint,
  type DecoderModel,
  type EncoderModel,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../pretrained/index.ts';
import type { Scope } from '../scheduler/prefix-cache.ts';
import type { Prompting } from '../tokens.ts';
import type { BaseUse, CallOptions, CompletionPiece, Encoded, RawInput, Through } from '../types.ts';

/** The part of an engine that runs in the worker for pretrained models. */
export interface Runner {
  /** Runs `work` with a base, which is opened if necessary. @throws PretrainedError, OverloadedError */
  using<T>(use: BaseUse, work: (base: RunningBase) => Promise<T>, through: Through): Promise<T>;
  /** Frees the other bases, unless a job uses them. */
  keepOnly(uses: readonly BaseUse[]): void;
  /** Frees the prefixes that are old, do not fit any more, or belong to other weights than these. */
  trim?(held: ReadonlySet<number>): void;
}

export type OpenEncoder = { readonly kind: 'encoder'; readonly model: EncoderModel };
export type OpenDecoder = { readonly kind: 'decoder'; readonly model: DecoderModel };
/** The settings and the tokenizer of a base, without its weights. */
export type OpenBase = OpenEncoder | OpenDecoder;

/** Its calls throw BadInputError, or the reason of the job's signal. */
export type RunningBase =
  | (OpenEncoder & { encode(job: EncoderJob): Promise<EncoderOutput> })
  | (OpenDecoder & { generate(job: GenerationJob): Promise<CompletionPiece> });

interface Job extends CallOptions {
  readonly adapter: readonly NamedTensor[] | undefined;
  readonly signal: AbortSignal;
}

export interface EncoderJob extends Job {
  /** Numbers that the encoder gives for each input. */
  readonly width: number;
  readonly inputs: readonly RawInput[];
}

export type EncoderOutput = Encoded & { readonly values: Float32Array };

export interface GenerationJob extends Job, Prompting {
  /** Present if the request has tools or a format. */
  readonly constraint?: Constraint | undefined;
  /** Without one, it shares no prefix. */
  readonly scope?: Scope | undefined;
  /** Called once the request is accepted, and for each token but the last, also without new text. */
  readonly onPiece: (piece: CompletionPiece) => void;
}

/** @throws PretrainedError */
export async function openBase({ base, output, isExact }: BaseUse): Promise<OpenBase> {
  const checkpoint = await openCheckpoint(base.folder);
  return output === 'text'
    ? { kind: 'decoder', model: await openDecoder(checkpoint, { isExact }) }
    : { kind: 'encoder', model: await openEncoder(checkpoint) };
}

/** A runner whose layers are computed outside of the worker. It keeps only settings and tokenizers. */
export function weightlessRunner(running: (base: OpenBase, through: Through) => RunningBase): Runner {
  const byCid = new Map<string, Promise<OpenBase>>();
  return {
    async using(use, work, through) {
      const { cid } = use.base;
      const opening = byCid.get(cid) ?? openBase(use);
      byCid.set(cid, opening);
      opening.catch(() => byCid.delete(cid));
      return work(running(await opening, through));
    },
    keepOnly(uses) {
      for (const cid of byCid.keys()) if (!uses.some(({ base }) => base.cid === cid)) byCid.delete(cid);
    },
  };
}
