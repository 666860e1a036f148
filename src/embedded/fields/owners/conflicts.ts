import type { Cause } from '../../cause.ts';
import { StatusError } from '../../status-error.ts';
import { type FieldSet, pathsOf } from './field-set.ts';
import { pathText } from './fields-v1.ts';
import { compareTexts, type Owner } from './owners.ts';

/** A field that an apply would change although another manager owns it. */
export interface Conflict {
  readonly owner: Owner;
  readonly fields: FieldSet;
}

/** Conflicts in the form that `kubectl apply --server-side` prints. */
export const conflictCauses = (conflicts: readonly Conflict[]): readonly Cause[] =>
  conflicts
    .toSorted((a, b) => compareTexts([a.owner.manager, a.owner.operation], [b.owner.manager, b.owner.operation]))
    .flatMap(({ owner, fields }) =>
      [...pathsOf(fields)].map((path) => ({
        reason: 'FieldManagerConflict',
        message: `conflict with ${ownerText(owner)}`,
        field: pathText(path),
      })),
    );

function ownerText({ manager, operation, apiVersion, subresource }: Owner): string {
  const name = JSON.stringify(manager);
  const where = subresource === '' ? name : `${name} with subresource ${JSON.stringify(subresource)}`;
  return operation === 'Update' ? `${where} using ${apiVersion}` : where;
}

/** The error for an apply with conflicts that does not set `force`. */
export function applyConflict(causes: readonly Cause[]): StatusError {
  const [first] = causes;
  const message =
    causes.length === 1 && first !== undefined
      ? `Apply failed with 1 conflict: ${first.message}: ${first.field}`
      : `Apply failed with ${causes.length} conflicts: ${byOwner(causes).join('\n')}`;
  return new StatusError(409, 'Conflict', message, { causes });
}

const byOwner = (causes: readonly Cause[]): readonly string[] =>
  [...new Set(causes.map(({ message }) => message))].flatMap((message) => [
    `${message.replace('conflict', 'conflicts')}:`,
    ...causes.filter((cause) => cause.message === message).map(({ field }) => `- ${field}`),
  ]);
