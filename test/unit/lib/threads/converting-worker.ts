import { join } from 'node:path';
import { serve } from '../../../../src/lib/threads/index.ts';
import { asFloat32 } from '../../../../src/ml/graph/onnxruntime/converted-weights.ts';
import { WeightCache } from '../../../../src/ml/graph/onnxruntime/weight-cache.ts';

serve(async (folder: string) => {
  for (const offset of [0, 2, 4])
    await asFloat32(
      { name: 'bias', dtype: 'bfloat16', shape: [1], file: join(folder, 'weights'), offset },
      new WeightCache({ cache: folder }),
    );
});
