import { z } from 'zod';
import { annotations, objectName, selector } from '../metadata.ts';
import { integer, type Rule, text } from '../rules.ts';
import { gate } from './gate.ts';
import { VERSION_NAME } from './history.ts';

/** Which version of a model answers, and who may ask. */
export const serving = z.object({
  version: text(
    new RegExp(`^(best|latest|${VERSION_NAME})$`),
    64,
    'serving.version must be best, latest, or the number in quotes or the CID of a stored version, as murmur versions lists them.',
  )
    .optional()
    .describe(
      'best: the certified version with the lowest loss on the validation rows. latest: the weights in training. A number or CID: that ' +
        'stored version, to roll back. Default: best.',
    ),
  gate: gate.optional(),
  validatorSelector: selector
    .optional()
    .describe('Labels of the ValidatorNodes that compute answers. The others forward requests to them. Default: all.'),
  scaleToZero: z
    .object({
      holdSeconds: integer(1, 1800)
        .default(300)
        .describe(
          'How long a pod that still runs holds a request while others wake. Then the request gets status 503.',
        ),
    })
    .optional()
    .describe(
      'Lets fleets with sleep give up the last pod that answers. {} has the defaults. Default: one fleet stays awake.',
    ),
  receipts: z
    .enum(['onRequest', 'always'])
    // No default: it would change the digests of existing specs.
    .optional()
    .describe(
      'Which answers are computed with exact arithmetic and signed. onRequest (default): those for which the client asks. always: all.',
    ),
  prefixCache: z
    .boolean()
    .optional()
    .describe(
      'Whether completions reuse what was computed for earlier prompts with the same start and cache_salt. Clients can tell from ' +
        'an answer that another has sent that start. Default: true.',
    ),
  allowedOrigins: z
    .array(
      z
        .string()
        .max(300)
        .regex(/^[a-z][-a-z0-9]*:\/\/([-.a-z0-9]+|\[[:0-9a-f]+\])(:[0-9]{1,5})?$/),
    )
    .max(32)
    .optional()
    .describe(
      'Origins whose pages may call this Model from a browser, in lower case and without a path: https://app.example.org. Default: none.',
    ),
  apiKeySecretRef: z
    .object({
      name: objectName('serving.apiKeySecretRef.name').describe('The Secret.'),
      key: text(/^[-._A-Za-z0-9]+$/, 253, 'serving.apiKeySecretRef.key must be a key of the Secret.')
        .default('apiKey')
        .describe('Key of the API key in the Secret. During a rotation, the one under <key>.previous is accepted too.'),
    })
    .optional()
    .describe('An API key that requests for predictions must have. Default: none is needed.'),
  service: z
    .object({
      type: z
        .enum(['ClusterIP', 'NodePort', 'LoadBalancer'])
        .optional()
        .describe('Type of the Service. Default: ClusterIP.'),
      annotations: annotations.optional().describe('Annotations of the Service, such as settings of a load balancer.'),
    })
    .optional()
    .describe("Settings of the Model's Service."),
});

export const writtenServing = serving.extend({
  gate: gate
    .extend({
      enabled: z
        .boolean()
        .optional()
        .describe('false: a new version answers at once, however bad it is. Default: true.'),
    })
    .optional()
    .describe(
      'After a change of data or spec, the earlier version answers until the new one is good enough. Default: {}, except with version ' +
        'latest, or a code.best that is not the loss.',
    ),
});

const ALWAYS = "(has(self.serving) && has(self.serving.receipts) && self.serving.receipts == 'always')";

/** Rules of a Model's spec about receipts. */
export const receiptRules: readonly Rule[] = [
  {
    cel: `!${ALWAYS} || !has(self.serving.version) || self.serving.version != 'latest'`,
    says: 'serving.receipts always cannot be used with serving.version latest, since only certified versions give receipts: set serving.version to best.',
    at: '.serving.receipts',
  },
];

/** Which weights answer requests that name no version. In a charter, the operator has replaced the number of a stored version by its CID. */
export type ServingPolicy = { readonly kind: 'best' | 'latest' } | { readonly kind: 'pinned'; readonly cid: string };

/** The policy of a complete spec. Stored charters and audited claims can lack the field, which means latest. */
export function servingPolicyOf(spec: { readonly serving?: z.output<typeof serving> | undefined }): ServingPolicy {
  const { version = 'latest' } = spec.serving ?? {};
  return version === 'best' || version === 'latest' ? { kind: version } : { kind: 'pinned', cid: version };
}
