/** Answers access and identity reviews, such as those of `kubectl auth can-i`. They are not stored. */

import { isRecord } from '../../lib/base/index.ts';
import type { Fields } from '../json.ts';
import { apiVersionOf, type Resource } from '../resource.ts';
import type { User } from './credentials.ts';

export interface Review {
  readonly resource: Resource;
  readonly status: (user: User) => Fields;
}

const review = (group: string, kind: string, status: Review['status']): Review => ({
  resource: {
    group,
    version: 'v1',
    kind,
    plural: `${kind.toLowerCase()}s`,
    singular: kind.toLowerCase(),
    shortNames: [],
    categories: [],
    namespaced: false,
    verbs: ['create'],
    schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    columns: [],
    hasStatus: false,
  },
  status,
});

const everything = {
  resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }],
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
  incomplete: false,
};

/** Every authenticated user may do everything, since the cluster has no roles. */
const REVIEWS: readonly Review[] = [
  review('authorization.k8s.io', 'SelfSubjectAccessReview', () => ({ allowed: true })),
  review('authorization.k8s.io', 'SubjectAccessReview', () => ({ allowed: true })),
  review('authorization.k8s.io', 'SelfSubjectRulesReview', () => everything),
  review('authentication.k8s.io', 'SelfSubjectReview', ({ name, uid, groups }) => ({
    userInfo: { username: name, ...(uid === undefined ? {} : { uid }), groups },
  })),
];

/** The resources of reviews, for discovery. */
export const reviewResources: readonly Resource[] = REVIEWS.map(({ resource }) => resource);

/** Finds the type of review for a path. */
export const reviewOf = (info: Pick<Resource, 'group' | 'version' | 'plural'>): Review | undefined =>
  REVIEWS.find(
    ({ resource }) =>
      resource.group === info.group && resource.version === info.version && resource.plural === info.plural,
  );

export function answerReview({ resource, status }: Review, body: unknown, user: User): Fields {
  const spec = isRecord(body) && isRecord(body.spec) ? { spec: body.spec } : {};
  return { kind: resource.kind, apiVersion: apiVersionOf(resource), metadata: {}, ...spec, status: status(user) };
}
