/** Parses options from the query and body of requests. */

import { defined, isRecord } from '../../lib/base/index.ts';
import { asRecord } from '../json.ts';
import type { DeleteOptions, ListOptions, Selection, WatchOptions, WriteOptions } from '../objects.ts';
import { badRequest } from '../status-error.ts';

/** A query parameter, undefined if missing or empty. */
export const textOf = (query: URLSearchParams, name: string): string | undefined => query.get(name) || undefined;

/** An integer parameter. @throws StatusError if it is not a whole number */
export function numberOf(query: URLSearchParams, name: string): number | undefined {
  const text = textOf(query, name);
  if (text === undefined) return undefined;
  if (!/^-?\d{1,15}$/.test(text)) throw badRequest(`${name}: "${text}" is not a whole number`);
  return Number(text);
}

/** A boolean parameter, parsed as in Go. `?watch` without a value means true. */
export function flagOf(query: URLSearchParams, name: string): boolean | undefined {
  const text = query.get(name);
  return text === null ? undefined : !['false', '0', 'f', 'F', 'False', 'FALSE'].includes(text);
}

function oneOf<T extends string>(value: unknown, name: string, allowed: readonly T[]): T | undefined {
  const found = allowed.find((one) => one === value);
  if (value !== undefined && found === undefined)
    throw badRequest(
      `${name}: Unsupported value: "${value}": supported values: ${allowed.map((one) => `"${one}"`).join(', ')}`,
    );
  return found;
}

const dryRunOf = (values: readonly string[]): true | undefined => {
  for (const value of values) oneOf(value, 'dryRun', ['All']);
  return values.length > 0 ? true : undefined;
};

/** The field manager: the given one, else the program name in the user agent. */
function managerOf(query: URLSearchParams, userAgent: string | undefined): string | undefined {
  const named = textOf(query, 'fieldManager');
  if (named !== undefined && named.length > 128)
    throw badRequest('fieldManager: Too long: may not be more than 128 bytes');
  return named ?? (userAgent?.split('/')[0]?.slice(0, 128) || undefined);
}

export const writeOptions = (
  query: URLSearchParams,
  userAgent: string | undefined,
  subresource: 'status' | 'scale' | undefined,
): WriteOptions =>
  defined({
    dryRun: dryRunOf(query.getAll('dryRun')),
    fieldManager: managerOf(query, userAgent),
    fieldValidation: oneOf(textOf(query, 'fieldValidation'), 'fieldValidation', ['Ignore', 'Warn', 'Strict']),
    subresource,
  });

export const selection = (query: URLSearchParams, namespace: string | undefined): Selection =>
  defined({
    namespace,
    labelSelector: textOf(query, 'labelSelector'),
    fieldSelector: textOf(query, 'fieldSelector'),
  });

export const listOptions = (query: URLSearchParams, namespace: string | undefined): ListOptions => ({
  ...selection(query, namespace),
  ...defined({
    limit: numberOf(query, 'limit') || undefined,
    continue: textOf(query, 'continue'),
    resourceVersion: textOf(query, 'resourceVersion'),
    resourceVersionMatch: textOf(query, 'resourceVersionMatch'),
  }),
});

export const watchOptions = (query: URLSearchParams, namespace: string | undefined): WatchOptions => ({
  ...selection(query, namespace),
  ...defined({
    resourceVersion: textOf(query, 'resourceVersion'),
    sendInitialEvents: flagOf(query, 'sendInitialEvents'),
    allowWatchBookmarks: flagOf(query, 'allowWatchBookmarks'),
  }),
});

const POLICIES = ['Foreground', 'Background', 'Orphan'] as const;

/** Options of a deletion, from the DeleteOptions in the body or else from the query. */
export function deleteOptions(query: URLSearchParams, body: unknown): DeleteOptions {
  if (body === undefined) {
    return defined({
      dryRun: dryRunOf(query.getAll('dryRun')),
      gracePeriodSeconds: graceOf(numberOf(query, 'gracePeriodSeconds')),
      propagationPolicy:
        oneOf(textOf(query, 'propagationPolicy'), 'propagationPolicy', POLICIES) ??
        (flagOf(query, 'orphanDependents') === true ? ('Orphan' as const) : undefined),
    });
  }
  if (!isRecord(body) || (body.kind !== undefined && body.kind !== 'DeleteOptions'))
    throw badRequest('the body of a deletion must be a DeleteOptions');
  const { dryRun, gracePeriodSeconds, propagationPolicy, preconditions, orphanDependents } = body;
  const wanted = asRecord(preconditions);
  return defined({
    dryRun: dryRunOf([...(Array.isArray(dryRun) ? dryRun.map(String) : []), ...query.getAll('dryRun')]),
    gracePeriodSeconds: graceOf(gracePeriodSeconds ?? undefined),
    propagationPolicy:
      oneOf(propagationPolicy ?? undefined, 'propagationPolicy', POLICIES) ??
      (orphanDependents === true ? ('Orphan' as const) : undefined),
    preconditions: isRecord(preconditions)
      ? defined({
          uid: stringOf(wanted.uid, 'uid'),
          resourceVersion: stringOf(wanted.resourceVersion, 'resourceVersion'),
        })
      : undefined,
  });
}

function graceOf(value: unknown): number | undefined {
  if (value === undefined) return undefined;
  if (typeof value !== 'number' || !Number.isSafeInteger(value))
    throw badRequest('gracePeriodSeconds must be a whole number');
  // A negative value means the shortest grace period, as in Kubernetes.
  return value < 0 ? 1 : value;
}

function stringOf(value: unknown, name: string): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value !== 'string') throw badRequest(`preconditions.${name} must be a string`);
  return value;
}
