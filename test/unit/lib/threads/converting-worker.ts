import { join } from 'node:path';
import { asFloat32 } from '../../../../src/graph/onnxruntime/converted-weights.ts';
import { serve } from '../../../../src/lib/threads/index.ts';

serve(async (folder: string) => {
  for (const offset of [0, 2, 4])
    await asFloat32({ name: 'bias', dtype: 'bfloat16', shape: [1], file: join(folder, 'weights'), offset }, folder);
});
