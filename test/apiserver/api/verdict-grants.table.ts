import type { Case } from './verdict.table.ts';

const secretRef = { name: 'lake' };

const grant = (fields: object, says?: string): Case => ({
  title: `with the grant ${JSON.stringify(fields)}`,
  kind: 'ValidatorNode',
  spec: { grants: [fields] },
  ...(says === undefined ? {} : { says }),
});
const source = (url: string, says?: string): Case => ({
  title: `with data at ${url}, without digests`,
  kind: 'Model',
  spec: { data: { source: { url }, labels: { file: 'labels.csv' } } },
  ...(says === undefined ? {} : { says }),
});

/** Grants, and the URLs that they are for. */
export const GRANT_CASES: readonly Case[] = [
  grant({ url: 's3://lake/a', endpoint: 'http://[fd00::1]:9000', region: 'auto', write: true, secretRef }),
  grant({ url: 'hf://datasets/acme/', secretRef }),
  grant({ url: 'https://files.example:8443/a', secretRef }),
  grant({ url: 's3://' }, 'must be a prefix'),
  grant({ url: 's3://lake/*' }, 'remove the *'),
  grant({ url: 's3://lake', endpoint: 'https://me:word@s3.example' }, 'query or password'),
  grant({ url: 's3://lake', podIdentity: true, secretRef }, 'not both'),
  grant({ url: 'hf://acme', podIdentity: true }, 'only for s3://'),
  grant({ url: 'https://files.example' }, 'needs secretRef'),
  source('s3://lake/day=1/new rows/'),
  source('hf://datasets/acme/birds@v1/data/train-*'),
  source('hf://acme/birds', 'hf://datasets/OWNER/NAME'),
];
