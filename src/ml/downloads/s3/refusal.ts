import { fieldAt, type Grant } from '../../../api/index.ts';
import { toError } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { DataError, notData, type SafeText, safe } from '../../data/index.ts';

const PERMISSIONS = { list: 's3:ListBucket', read: 's3:GetObject', write: 's3:PutObject' } as const;
export type Action = keyof typeof PERMISSIONS;

/** The HTTP status behind an error of the SDK; undefined if no answer came. */
export const statusOf = (error: unknown): unknown => fieldAt(error, '$metadata.httpStatusCode');

/** Says why a request has failed, and how to fix it. Only the code of the answer is quoted: its text may repeat a credential. */
export function refusal(error: unknown, action: Action, url: SafeText, grant: Grant): DataError {
  if (error instanceof DataError) return error;
  const status = statusOf(error);
  const { name } = toError(error);
  const hasCode = /^[A-Za-z]{1,40}$/.test(name) && !/^(Error|Unknown|S3ServiceException)/.test(name);
  const code = status === undefined ? (errorCode(error) ?? 'no answer') : hasCode ? name : `status ${status}`;
  const store = grant.endpoint ?? 'Amazon S3';
  const fix = fixOf(code, status, action, grant);
  return new DataError(
    'DataUnreachable',
    safe`Could not ${action} ${url} at ${notData(store)} (${notData(code)}). ${notData(fix)}`,
  );
}

function fixOf(code: string, status: unknown, action: Action, { secretRef, podIdentity }: Grant): string {
  const credentials = secretRef ? `the keys in the Secret ${secretRef.name}` : 'the role of the pod';
  switch (code) {
    case 'NoSuchBucket':
      return 'Correct the name of the bucket, or create it.';
    case 'InvalidAccessKeyId':
    case 'SignatureDoesNotMatch':
    case 'InvalidToken':
    case 'ExpiredToken':
      return `Correct ${credentials}.`;
    case 'AuthorizationHeaderMalformed':
    case 'PermanentRedirect':
      return 'Set region of the grant to that of the bucket.';
    case 'RequestTimeTooSkewed':
      return 'Correct the clock of the node.';
    case 'PreconditionFailed':
      return 'It was replaced during the download. Wait until the export is complete.';
  }
  if (status !== 401 && status !== 403)
    return 'Check endpoint of the grant, HTTPS_PROXY and NO_PROXY of the validators, and that they may connect to the store.';
  return secretRef || podIdentity
    ? `Check the URL, and allow ${PERMISSIONS[action]} for ${credentials}.`
    : 'Add secretRef or podIdentity to the grant.';
}
