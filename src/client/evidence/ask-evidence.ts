/** Collects evidence from the validators of a namespace. Double votes are verified here, so one honest validator is enough. */
import { z } from 'zod';
import { ACCUSATION_REASONS } from '../../api/index.ts';
import { unlessMalformed } from '../../lib/codec/index.ts';
import { count, peerIdText, stakeKeyText, uidText, wireNameText } from '../../network/membership/index.ts';
import { type Evidence, evidenceId, readEvidence } from '../../network/trust/index.ts';
import { withSource } from '../errors.ts';
import { fetchJson, type Pod } from '../pod/exchange.ts';

const CONCURRENCY = 8;
const responseSchema = z.object({
  evidence: z.array(z.unknown()).max(2000),
  convictions: z.array(z.unknown()).max(4096).default([]),
});
const convictionSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{32}$/),
  reason: z.enum(ACCUSATION_REASONS),
  network: wireNameText,
  peerId: peerIdText,
  stakeKey: stakeKeyText,
  model: uidText,
  bytes: count,
});

/** What one pod says that it has checked. */
export type SaidConviction = z.output<typeof convictionSchema> & { readonly pod: string };

export interface Collected {
  /** By id. */
  readonly evidence: ReadonlyMap<string, Evidence>;
  readonly convictions: readonly SaidConviction[];
  /** Pods that answered. */
  readonly asked: readonly string[];
  readonly refusals: readonly string[];
}

export async function askEvidence(
  where: Omit<Pod, 'pod'>,
  pods: readonly string[],
  signal: AbortSignal,
): Promise<Collected> {
  const evidence = new Map<string, Evidence>();
  const convictions: SaidConviction[] = [];
  const asked: string[] = [];
  const refusals: string[] = [];
  for (let first = 0; first < pods.length; first += CONCURRENCY) {
    const answers = await Promise.all(
      pods.slice(first, first + CONCURRENCY).map(async (pod) => ({
        pod,
        response: await fetchJson({ ...where, pod }, '/v1/evidence', responseSchema, signal),
      })),
    );
    for (const { pod, response } of answers) {
      if ('refusal' in response) {
        refusals.push(withSource(pod, response.refusal));
        continue;
      }
      asked.push(pod);
      for (const shown of response.value.convictions) {
        const said = convictionSchema.safeParse(shown).data;
        if (said !== undefined) convictions.push({ ...said, pod });
      }
      for (const shown of response.value.evidence) {
        const valid = unlessMalformed(() => readEvidence(shown));
        if (valid !== undefined) evidence.set(evidenceId(valid), valid);
      }
    }
  }
  return { evidence, convictions, asked, refusals };
}
