import { z } from 'zod';
import { ModelSpec, NAME_MAX } from '../../api/index.ts';
import { roundTrip, UNENCODABLE } from '../../lib/codec/index.ts';
import { agreedSpecSchema, canonicalJson } from './agreement.ts';
import { printable } from './file.ts';
import { jobProblems, type SpecPolicy } from './job-limits.ts';
import { agreedSpecOf, modelProblems } from './models.ts';

/** The contract accepts no more. */
export const MAX_JOB_SPEC_BYTES = 32 * 1024;

const jobFile = z.strictObject({
  v: z.literal(1),
  name: z
    .string()
    .max(NAME_MAX, { abort: true })
    .regex(/^[a-z0-9][-a-z0-9]*$/)
    .exactOptional(),
  spec: agreedSpecSchema,
});

/** A spec that may be trained, with the buyer's name for it; or why it may not, as sentences that are safe to print. */
export type VettedJobSpec = { readonly spec: ModelSpec; readonly name?: string } | { readonly problems: string[] };

/**
 * The bytes that a job publishes: canonical JSON with all defaults, and without the fields that each owner sets for itself.
 * Check them with `vetJobSpec`.
 * @throws ZodError if the spec is not valid
 */
export const encodeJobSpec = (modelSpec: unknown, name?: string): Uint8Array =>
  new TextEncoder().encode(canonicalJson({ v: 1, name, spec: agreedSpecOf(modelSpec, 'job').spec }));

/**
 * Reads the spec of a job, which anybody can have written.
 * @param accepts the network's policy. Without it, only what no network accepts is refused
 * @param pay with `audits`, the result has `learning.audit`
 */
export function vetJobSpec(bytes: Uint8Array, accepts?: SpecPolicy, pay?: 'audits' | 'gain'): VettedJobSpec {
  if (bytes.length > MAX_JOB_SPEC_BYTES)
    return { problems: [`The spec has ${bytes.length} bytes, but at most ${MAX_JOB_SPEC_BYTES} are allowed.`] };
  const file = jobFile.safeParse(jsonOf(bytes)).data;
  if (file === undefined)
    return { problems: ['The spec is not in a format that this release reads: submit it with murmur job submit.'] };
  const general = modelProblems(file.spec, 'job');
  const spec = ModelSpec.safeParse(file.spec).data;
  if (spec === undefined) return { problems: general };
  const particular = [...encodingProblems(file.spec), ...jobProblems(spec, accepts), ...payProblems(spec, pay)];
  const problems = [...general, ...particular.map(shown)];
  if (problems.length > 0) return { problems };
  return {
    spec: pay === 'audits' ? { ...spec, learning: { ...spec.learning, audit: {} } } : spec,
    ...(file.name === undefined ? {} : { name: file.name }),
  };
}

const shown = (problem: string): string => printable(problem.slice(0, 400));

/** Validators must get the very spec that the buyer has published, and it must take no more room in a charter than on the chain. */
function encodingProblems(spec: object): readonly string[] {
  const sent = roundTrip(spec);
  if (sent === undefined) return []; // modelProblems says so.
  if (canonicalJson(sent.received) !== canonicalJson(spec)) return [UNENCODABLE];
  if (sent.bytes <= MAX_JOB_SPEC_BYTES) return [];
  return [`The spec has ${sent.bytes} bytes as CBOR, but at most ${MAX_JOB_SPEC_BYTES} are allowed: shorten it.`];
}

function payProblems({ architecture: { pretrained } }: ModelSpec, pay: string | undefined): readonly string[] {
  if (pay === 'audits' && pretrained?.lora?.quantizedBase)
    return ['architecture.pretrained.lora.quantizedBase cannot be audited: remove it, or pay by gain.'];
  return pay === 'audits' && pretrained?.quantize !== undefined && pretrained.lora === undefined
    ? ['A head on architecture.pretrained.quantize cannot be audited: remove quantize, or pay by gain.']
    : [];
}

function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch {
    return undefined; // The parser's message would quote the text.
  }
}
