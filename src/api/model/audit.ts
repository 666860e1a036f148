import { z } from 'zod';
import { type Condition, type Conditioned, findCondition, MODEL_CONDITIONS, REASONS } from '../conditions.ts';
import type { Rule } from '../rules.ts';
import { IS_TRAINED } from './data.ts';

/** Audits have no options: every validator has to draw and credit in the same way. */
export const audit = z.object({});

/** Why training cannot be audited. These are also reasons of the condition Audited. */
export const UNAUDITED_REASONS = ['PrivateRows', 'UserRows', 'NativeRuntime', 'InexactModel'] as const;

/** Why the training of a model with `learning.audit` is not audited. */
export const Unaudited = z.object({
  reason: z.enum(UNAUDITED_REASONS).describe('The reason, as in condition Audited of the Model.'),
  message: z.string().max(512).describe('What prevents audits, and what to change.'),
});
export type Unaudited = z.output<typeof Unaudited>;

interface AuditedSpec {
  readonly data?: { readonly partition: string; readonly users?: object | undefined } | undefined;
  readonly learning: { readonly audit?: object | undefined; readonly privacy?: object | undefined };
}

/** Why no validator can be audited with this spec. Undefined if they can, and without `learning.audit`. */
export function unauditedBySpec({ data, learning }: AuditedSpec): Unaudited | undefined {
  if (learning.audit === undefined) return undefined;
  if (data?.partition === 'own' || learning.privacy !== undefined) {
    return {
      reason: 'PrivateRows',
      message:
        'With data.partition: own, no other validator has the rows to repeat an update. Train on shared data, or remove learning.audit.',
    };
  }
  if (data?.users === undefined) return undefined;
  return {
    reason: 'UserRows',
    message:
      'With data.users, no other validator has the rows that a user has sent. Remove data.users, or remove learning.audit.',
  };
}

/** Why a Model's status says that work is not audited, unless its validators are only scaled to zero. */
export function whyUnaudited(model: Conditioned): Pick<Condition, 'reason' | 'message'> | undefined {
  const audited = findCondition(model, MODEL_CONDITIONS.Audited);
  if (audited?.status !== 'False' || audited.reason === REASONS.ScaledToZero) return undefined;
  return { reason: audited.reason, message: audited.message };
}

/** Rules of a Model's spec about audits. */
export const auditRules: readonly Rule[] = [
  {
    cel: `!has(self.learning) || !has(self.learning.audit) || ${IS_TRAINED}`,
    says: 'learning.audit needs data, since it audits training: set data, or remove learning.audit.',
    at: '.learning.audit',
  },
];

const steps = z.int().min(0);

/** The work of a validator on one model, in the status of its ValidatorNode. */
export const WorkStatus = z.object({
  model: z.string().max(253).describe('Name of the Model.'),
  claimed: steps.describe('Training steps that it has claimed.'),
  audited: steps.describe('Steps that other validators have drawn to repeat them.'),
  failed: steps.describe('Audited steps that were wrong or worthless, or for which it gave no answer.'),
  credited: steps.describe('Steps that count as done. Failed audits lower them by about twice their share.'),
  unaudited: Unaudited.optional().describe('Why its work is not audited. Such work is not credited.'),
});
export type WorkStatus = z.output<typeof WorkStatus>;
