/** The thread of check-data.ts; nothing imports it. */
import { tmpdir } from 'node:os';
import { hasOwnProbe } from '../../../api/index.ts';
import { serve } from '../../../lib/threads/index.ts';
import {
  asOwn,
  DEFAULT_DATA_LIMITS,
  OWN_DATA,
  prepareData,
  type ReadContext,
  readConversations,
  readRawExamples,
} from '../../data/index.ts';
import { checkTokens } from '../model/check-tokens.ts';
import type { CheckDataOptions, CheckedData } from './check-data.ts';
import { heldOutRows } from './held-out-rows.ts';
import { decoderTokenization } from './inherited-tokens.ts';
import { ownMisfitsOf } from './own-misfits.ts';
import { pulledOf, restoring } from './restore.ts';

/** The learner still has its tables in memory, so these go to the scratch folder early. */
const MEMORY_BYTES = 8 * 1024 * 1024;

async function read(files: CheckDataOptions, context: ReadContext): Promise<CheckedData> {
  const given = { ...files, partition: { index: 0, of: 1 } };
  const pulled = pulledOf(given);
  const options = pulled === undefined ? given : restoring(given, pulled);
  const { spec } = options.model;
  if (spec.task === 'generation') {
    const { data, ownData = data, ownReading } = options;
    const reading = { ...asOwn(spec.data, ownReading), tokenization: decoderTokenization(options) };
    for await (const _ of readConversations(ownData, OWN_DATA, reading, context));
    return { notes: [], misfits: [] };
  }
  const sets = await (spec.architecture.pretrained === undefined ? prepareData : readRawExamples)(options, context);
  try {
    if ('scale' in sets) checkTokens(sets, spec);
    // A file that was cut off can lack a class, or have too few rows.
    if (hasOwnProbe(spec.data)) heldOutRows('scale' in sets ? sets.shared : sets.shared.digests, options);
    const { notes = [] } = sets.own ?? sets.shared;
    return { notes, misfits: 'scale' in sets ? ownMisfitsOf(options, sets, false) : [] };
  } finally {
    sets.shared.close();
    sets.own?.close();
  }
}

const limits = { ...DEFAULT_DATA_LIMITS, memoryBytes: MEMORY_BYTES };
serve((options: CheckDataOptions) => read(options, { limits, scratch: options.scratch ?? tmpdir() }));
