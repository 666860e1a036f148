/** Serving a Model whose own code computes the answers. Pure. See ADR 158. */
import { z } from 'zod';
import { text } from '../rules.ts';

/** A Model has at most one for each version that it keeps, and two more. */
export const MAX_PREDICTORS = 24;

/** The start of the digest of the code that has trained a version. `status.versions` has it as `data.digest`. */
export const predictorId = text(/^[0-9a-f]{12}$/, 12, 'The id of a predictor has 12 hex digits.');
export const predictorIdOf = (digest: string): string => digest.slice(0, 12);

/** The fields of `spec.code` that say what a pod runs. */
export const PROGRAM_FIELDS = {
  runtime: true,
  upload: true,
  image: true,
  command: true,
  config: true,
  nodeConfig: true,
} as const;

/** What a validator reports once the code of the present spec has joined. */
export const JoinedCode = z.object({ id: predictorId, predicts: z.boolean() });
export type JoinedCode = z.output<typeof JoinedCode>;

interface Subject {
  readonly spec: { readonly code?: unknown };
  readonly status?:
    | {
        readonly code?:
          | { readonly predictors?: readonly { readonly isRunning?: boolean | undefined }[] | undefined }
          | undefined;
      }
    | undefined;
}

/** A Model with code answers only if the code of the version that is to answer has given `predict=`. Otherwise it has no condition Serving. */
export const isServed = ({ spec, status }: Subject): boolean =>
  spec.code === undefined || status?.code?.predictors?.some(({ isRunning }) => isRunning) === true;
