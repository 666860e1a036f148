/** The two files through which a validator and the supervisor of its sidecar talk. Pure. */
import { z } from 'zod';
import { VLLM_FILES } from '../../../api/index.ts';
import type { BaseUse } from '../types.ts';

/** Values that --max-lora-rank takes. */
const RANKS = [16, 32, 64, 128, 256, 512];
/** Adapters in one batch. */
const MAX_LORAS = 4;
/** The formats of these widths to which vLLM converts linear layers while it loads them. */
const QUANTIZATIONS: Readonly<Record<NonNullable<BaseUse['quantize']>, readonly string[]>> = {
  // Only the weights: activations in 8 bits need compute capability 8.9, which A100, A10G and T4 lack.
  int8: ['--quantization=fp8_per_channel', '--quantization-config={"linear":{"activation":null}}'],
  int4: ['--quantization=nvfp4_weight_only'],
};

/** What the supervisor is to run. Any change restarts vLLM. */
export const Launch = z.object({
  /** Also the name under which vLLM serves the base, so that no request can reach another one. */
  id: z.string(),
  weights: z.string(),
  /** The highest rank of an adapter; 0 without any. */
  rank: z.int(),
  args: z.array(z.string()),
});
export type Launch = z.output<typeof Launch>;

/** What the supervisor has seen of a launch. */
export const Supervised = z.object({
  id: z.string(),
  /** How often vLLM has ended. */
  exits: z.int(),
  /** Of the last exit. */
  cause: z.string().max(1000).optional(),
});
export type Supervised = z.output<typeof Supervised>;

/** Uses for which this is equal can share one vLLM. */
export const weightsOf = ({ base, quantize }: BaseUse): string => `${base.cid} ${quantize ?? 'unquantized'}`;

export function launchOf(id: string, use: BaseUse, neededRank: number): Launch {
  const rank = neededRank === 0 ? 0 : (RANKS.find((one) => one >= neededRank) ?? neededRank);
  const args = [
    `./${VLLM_FILES.bases}/${use.base.cid}`,
    '--load-format=safetensors',
    '--max-model-len=auto',
    // Otherwise generation_config.json would change the defaults of sampling.
    '--generation-config=vllm',
    '--structured-outputs-config={"backend":"xgrammar"}',
    '--enable-prompt-tokens-details',
    '--disable-uvicorn-access-log',
    ...(use.quantize === undefined ? [] : QUANTIZATIONS[use.quantize]),
    ...(rank === 0 ? [] : ['--enable-lora', `--max-lora-rank=${rank}`, `--max-loras=${MAX_LORAS}`]),
  ];
  return { id, weights: weightsOf(use), rank, args };
}
