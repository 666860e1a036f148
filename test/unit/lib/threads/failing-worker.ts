import { serve } from '../../../../src/lib/threads/index.ts';
import { DataError } from '../../../../src/ml/data/errors.ts';

serve((how: 'fail' | 'crash') => {
  if (how === 'fail') throw new DataError('DataTruncated', 'The file ends early.');
  throw new RangeError('out of range');
});
