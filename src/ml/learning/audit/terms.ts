import { viewOf } from '../../../api/index.ts';
import { ARITHMETIC } from '../../../lib/base/index.ts';
import type { AuditTerms } from '../../../network/audit/index.ts';
import type { Dataset } from '../../data/index.ts';
import { sha256OfJson } from '../model/spec-digest.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { Task } from '../task/task.ts';
import type { ModelInit } from '../types.ts';

export interface TermsOptions {
  /** As it was given. */
  readonly model: ModelInit;
  /** The spec that is in effect, with the layers of an existing model and the defaults of a pretrained one. */
  readonly effective: LearnableModelSpec;
  readonly dataSha256: string;
  readonly base: string | undefined;
  readonly table: Dataset;
  readonly task: Task;
  /** See AuditedRows.digest. */
  readonly rows: string;
  /** See Stepper.selfTest. */
  readonly selfTest: string;
}

/** What each term means when it differs. */
export const OTHER_TERMS: Readonly<Record<keyof AuditTerms, string>> = {
  arithmetic: 'it was computed with another version of the arithmetic',
  spec: 'it was computed with another spec',
  base: 'it was computed with another pretrained model',
  data: 'it was computed with another data file',
  rows: 'its validator reads other rows from the data, or computes differently',
};

/**
 * The terms must cover all that a step depends on. Otherwise an accuser could present an honest claim with a spec under which it is wrong.
 * So fields are left out only if they say where files come from.
 */
export function termsOf({ model, effective, dataSha256, base, table, task, rows, selfTest }: TermsOptions): AuditTerms {
  const specs = [model.spec, effective].map((spec) => viewOf(spec, 'audit'));
  const { shape, classes } = table;
  const classWeights = Array.from({ length: classes }, (_, label) => task.weight(label));
  return {
    arithmetic: ARITHMETIC,
    spec: sha256OfJson({ uid: model.uid, specs }),
    data: dataSha256,
    rows: sha256OfJson({ rows, shape, classes, classWeights, targets: task.output.scaling, selfTest }),
    ...(base !== undefined && { base }),
  };
}
