import { DataError, notData, safe } from '../../data/index.ts';
import { type Access, type Grants, grantFor } from '../grants.ts';
import type { S3Bucket } from './s3-bucket.ts';

/** Opens an s3:// URL with the endpoint and credentials of its grant. Only this loads the AWS SDK. @throws DataError */
export async function openBucket(url: string, access: Access, grants: Grants): Promise<S3Bucket> {
  const grant = grantFor(grants, url, access);
  if (grant === undefined) {
    const entry = access === 'write' ? 'an entry with write: true' : 'an entry';
    throw new DataError(
      'DataUnreachable',
      safe`No grant allows Models to ${access} ${notData(url)}. Correct the URL, or add ${entry} for it to spec.template.spec.grants of the fleet.`,
    );
  }
  const { S3Bucket } = await import('./s3-bucket.ts');
  return new S3Bucket(url, grant, grants);
}
