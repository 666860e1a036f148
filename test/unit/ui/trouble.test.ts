import { expect, it } from 'vitest';
import {
  ConnectionFailed,
  CredentialsUnavailable,
  Forbidden,
  NotFound,
  Unauthorized,
} from '../../../src/lib/kube/index.ts';
import { troubleOf } from '../../../src/ui/trouble.ts';

it.each([
  [NotFound, 404, 'Murmuration is not installed in this cluster.'],
  [Forbidden, 403, 'You have no permission to see the fleets in namespace vision.'],
  [Unauthorized, 401, 'The cluster rejects your credentials.'],
  [ConnectionFailed, 0, 'The cluster does not answer.'],
])('%o is told in words', (Kind, code, title) => {
  expect(troubleOf(new Kind({ attempt: 'list models', code }), 'vision').title).toBe(title);
});

it('says why there are no credentials', () => {
  const error = new CredentialsUnavailable({ attempt: 'list models', code: 0 }, 'the credential plugin failed');
  expect(troubleOf(error, 'vision')).toEqual({
    title: 'There are no credentials for the cluster.',
    text: 'Sign in again. The reason: list models: the credential plugin failed',
  });
});
