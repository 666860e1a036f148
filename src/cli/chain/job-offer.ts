/** What `job submit` adds to a buyer's spec, and says about it. Pure. */
import { DEFAULT_HUB, type ModelSpec } from '../../api/index.ts';
import type { JobTerms } from '../../market/chain/index.ts';
import { canonicalJson, vetJobSpec } from '../../network/joint/index.ts';
import type { TermsFlags } from './job-terms.ts';

/**
 * Pay for gain is divided by audited steps if the spec has `learning.audit`, so that is added where it works. The salt must come from the
 * bytes without it, or a command that was first run with release 0.3.0 would pay again.
 * @param bytes a result of `encodeJobSpec`
 */
export function publishedSpec(bytes: Uint8Array, pay: JobTerms['pay']): Uint8Array {
  if (pay !== 'gain') return bytes;
  const file: { readonly spec: ModelSpec } = JSON.parse(new TextDecoder().decode(bytes));
  const spec = { ...file.spec, learning: { ...file.spec.learning, audit: {} } };
  const audited = new TextEncoder().encode(canonicalJson({ ...file, spec }));
  return 'problems' in vetJobSpec(audited, undefined, 'audits') ? bytes : audited;
}

/** The defaults of policies and of terms suit small models. */
export function pretrainedWarnings(
  { architecture: { pretrained } }: ModelSpec,
  { pay, work, price, maxPrice }: Pick<TermsFlags, 'pay' | 'work' | 'price' | 'maxPrice'>,
): string[] {
  if (pretrained === undefined) return [];
  const isLora = pretrained.lora !== undefined;
  const needs = `downloads from ${new URL(DEFAULT_HUB).host}${isLora ? ', and all weights of the adapter' : ''}`;
  return [
    `The network trains this only if its policy allows ${needs}.`,
    isLora &&
      pay === 'audits' &&
      (work ?? price ?? maxPrice) === undefined &&
      'A step of LoRA can take seconds, so the default work is likely too high, and its price too low. Set --work.',
  ].filter((warning) => warning !== false);
}
