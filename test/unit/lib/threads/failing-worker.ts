import { serve } from '../../../../src/lib/threads/index.ts';
import { DataError } from '../../../../src/ml/data/errors.ts';
import { safe } from '../../../../src/ml/data/index.ts';

serve((how: 'fail' | 'crash') => {
  if (how === 'fail') throw new DataError('DataTruncated', safe`The file ends early.`);
  throw new RangeError('out of range');
});
