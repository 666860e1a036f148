/** What `architecture.preset: tabular` means for a spec. Pure. See ADR 63. */
import { deepEqual } from '../../lib/base/index.ts';
import type { Architecture } from './architecture.ts';
import { chosen } from './explicit.ts';
import type { Learning } from './learning.ts';
import { DEFAULT_OPTIMIZER } from './optimizer.ts';

export const TABULAR_OPTIMIZER = { ...DEFAULT_OPTIMIZER, weightDecay: '0.01' } as const;
const BATCH_SIZE = 128;

export const isTabular = ({ architecture }: { readonly architecture: Pick<Architecture, 'preset'> }): boolean =>
  architecture.preset === 'tabular';

/** The settings in effect: those of the preset, unless others were chosen. */
export const tabularLearningOf = (learning: Learning): Learning => ({
  ...learning,
  batchSize: chosen(learning, 'batchSize') ?? BATCH_SIZE,
  optimizer: deepEqual(learning.optimizer, DEFAULT_OPTIMIZER) ? TABULAR_OPTIMIZER : learning.optimizer,
});
