/** The credentials that a validator may use for its Models, each for the URLs below one prefix. See ADR 62. */
import { z } from 'zod';
import { localRef } from './metadata.ts';
import { text, withRules } from './rules.ts';

const BUCKET = 's3://[a-z0-9][-._a-z0-9]+[a-z0-9](/.*)?';
const NAME = '[A-Za-z0-9][-._A-Za-z0-9]*';
/** Without a password or a query. */
const SERVER = String.raw`https?://([-._A-Za-z0-9]+|\[[0-9a-fA-F:]+\])(:[0-9]+)?(/[^\s?#]*)?`;
const oneOf = (...patterns: readonly string[]): RegExp => new RegExp(`^(${patterns.join('|')})$`);

/** An object or a prefix in a bucket. */
export const bucketUrl = (field: string) =>
  text(oneOf(BUCKET), 1024, `${field} must name a bucket and a prefix, such as s3://models/churn.`);

/** A file on a web server, or a file or folder in a bucket or in a data set of a hub. */
export const dataUrl = (field: string) =>
  text(
    oneOf(String.raw`https?://[^\s]+`, BUCKET, `hf://datasets/${NAME}/${NAME}(@[^/]+)?(/.*)?`),
    2048,
    `${field} must begin with http:// or https:// and hold no spaces, or be s3://BUCKET/PATH or hf://datasets/OWNER/NAME/PATH.`,
  );

/** False for s3:// and hf://, whose meaning depends on the grants of a validator. */
export const isWebUrl = (url: string): boolean => url.startsWith('http');

const grant = withRules(
  z.object({
    url: withRules(
      text(
        oneOf(BUCKET, `hf://(datasets/)?${NAME}(/${NAME})?/?`, SERVER),
        512,
        'grants.url must be a prefix such as s3://lake/exports, hf://datasets/acme or https://files.example/exports.',
      ),
      [
        {
          cel: `!self.contains('*')`,
          says: 'grants.url covers all that is below it: remove the *.',
        },
      ],
    ).describe(
      'What Models may read, with all that is below it: s3://BUCKET/PREFIX, hf://datasets/OWNER/NAME, hf://OWNER/NAME or https://HOST/PATH. The last part is optional.',
    ),
    secretRef: localRef('grants.secretRef', 'Secret')
      .optional()
      .describe(
        'For s3://, a Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and possibly AWS_SESSION_TOKEN. Else one with a bearer token under the key token.',
      ),
    podIdentity: z
      .boolean()
      .optional()
      .describe("For s3://: use the role of the pod's ServiceAccount, by web identity (IRSA) or EKS Pod Identity."),
    endpoint: text(
      oneOf(SERVER),
      512,
      'grants.endpoint must begin with http:// or https:// and hold no spaces, query or password.',
    )
      .optional()
      .describe('URL of an S3-compatible store, or of a mirror of the hub. Default: Amazon S3, or Hugging Face.'),
    region: text(/^[-A-Za-z0-9]+$/, 63, 'grants.region must be a region such as eu-west-1.')
      .optional()
      .describe('For s3://: the region of the bucket. Default: AWS_REGION of the pod, else us-east-1.'),
    write: z.boolean().optional().describe('For s3://: Models may also write their backups there.'),
  }),
  [
    {
      cel: `self.url.startsWith('s3:') || !(has(self.podIdentity) || has(self.region) || has(self.write))`,
      says: 'a grant takes podIdentity, region and write only for s3://: remove them.',
    },
    {
      cel: `!self.url.startsWith('http') || (has(self.secretRef) && !has(self.endpoint))`,
      says: 'a grant for a web server needs secretRef, and cannot have an endpoint.',
    },
    {
      cel: '!(has(self.secretRef) && has(self.podIdentity) && self.podIdentity)',
      says: 'a grant takes secretRef or podIdentity, not both: remove one.',
    },
  ],
);
export type Grant = z.output<typeof grant>;

export const GrantList = z.array(grant).max(32);

/** Environment variable of the validator: its grants as JSON. Unlike a flag, it does not stop the image of an earlier release. */
export const GRANTS_VARIABLE = 'MURMURATION_GRANTS';

export const S3_KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'] as const;
export const TOKEN_KEY = 'token';

/** The keys of Secrets that a validator with these grants reads. */
export const grantedKeys = (grants: readonly Grant[] = []): readonly { name: string; key: string }[] =>
  grants.flatMap(({ url, secretRef }) =>
    secretRef ? (url.startsWith('s3:') ? S3_KEYS : [TOKEN_KEY]).map((key) => ({ name: secretRef.name, key })) : [],
  );
