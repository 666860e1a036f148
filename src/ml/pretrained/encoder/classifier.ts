import { z } from 'zod';
import type { Checkpoint } from '../checkpoint/index.ts';
import { malformed } from '../errors.ts';
import { size } from './settings.ts';
import type { EncoderModel } from './types.ts';

const kind = z.object({ architectures: z.array(z.string()).nullish() });
const schema = z.object({
  id2label: z.record(z.string(), z.union([z.string().max(1024), z.number()])).nullish(),
  num_labels: size(2, 65_536),
  problem_type: z.enum(['regression', 'single_label_classification', 'multi_label_classification']).nullish(),
});

/** The labels of the classifier that a checkpoint was saved with, if any. @throws PretrainedError */
export function classifierOf(checkpoint: Checkpoint): EncoderModel['classifier'] {
  const { architectures } = checkpoint.config(kind);
  if (!architectures?.some((name) => /For(Sequence|Image)Classification$/.test(name))) return undefined;
  const { id2label, num_labels, problem_type } = checkpoint.config(schema);
  const labels = Array.from({ length: id2label ? Object.keys(id2label).length : num_labels }, (_, id) => {
    const label = id2label ? id2label[id] : `LABEL_${id}`;
    if (label === undefined) throw malformed(`id2label in config.json has no label for ${id}`);
    return String(label);
  });
  if (labels.length === 0) return undefined;
  if (problem_type === 'multi_label_classification') return { labels, activation: 'sigmoid' };
  // Transformers trains a single output as a regression.
  return { labels, activation: problem_type === 'regression' || labels.length === 1 ? 'none' : 'softmax' };
}
