import type { z } from 'zod';
import { Mapping, OwnReading } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { releaseVersion } from '../../client/folders.ts';
import { hideData } from '../../ml/data/index.ts';
import type { ValidatorOptions } from '../../validator/index.ts';
import type { Io } from '../io.ts';
import { podLogger } from './pod-logger.ts';

/** Flags of `murmur validator`. The operator writes them into the pod. */
export interface ValidatorFlags
  extends Omit<ValidatorOptions, 'ownReading' | 'env' | 'release' | 'dataDir' | 'log' | 'world' | 'signal'> {
  /** JSON. */
  readonly ownReading?: string;
  /** `Mapping` as JSON. */
  readonly ownMapping?: string;
  readonly debug?: boolean;
}

/** Runs one validator until it is stopped. */
export async function validator(flags: ValidatorFlags, io: Io): Promise<void> {
  const { debug, ownReading, ownMapping, ...rest } = flags;
  const reading = ownReading === undefined ? undefined : jsonOfFlag('--own-reading', OwnReading, ownReading);
  const mapping = ownMapping === undefined ? undefined : jsonOfFlag('--own-mapping', Mapping, ownMapping);
  const options = { ...rest, ownReading: mapping === undefined ? reading : { ...reading, mapping } };
  const log = podLogger('validator', debug, io).child({ node: flags.name, network: flags.network });
  // Its messages go to statuses, events, logs and peers.
  using _ = hideData();
  const { startValidator } = await import('../../validator/index.ts');
  const running = await startValidator({ ...options, release: releaseVersion(), env: io.env, log, signal: io.signal });
  await running.stopped;
}

const EXAMPLES = {
  '--own-reading': '{"label":"y","dialect":{"dates":"dayFirst"}}',
  '--own-mapping': '{"columns":[{"name":"weight","factor":"0.45"}]}',
};

function jsonOfFlag<T>(flag: keyof typeof EXAMPLES, schema: z.ZodType<T>, json: string): T {
  try {
    return schema.parse(JSON.parse(json));
  } catch {
    throw usageError(`${flag} cannot be ${json}.`, `Give JSON such as ${EXAMPLES[flag]}.`);
  }
}
