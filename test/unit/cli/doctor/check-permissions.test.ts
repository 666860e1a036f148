import { expect, it } from 'vitest';
import { checkPermissions, neededPermissions } from '../../../../src/cli/doctor/check-permissions.ts';
import { healthy } from './facts.ts';

/** The finding for a user who may do everything but this with pods/portforward. */
function without(verb: string, version: string) {
  const rights = neededPermissions.map((right) => {
    const resource = 'subresource' in right ? `${right.resource}/${right.subresource}` : right.resource;
    return { ...right, resource, isAllowed: resource !== 'pods/portforward' || right.verb !== verb };
  });
  return checkPermissions({ ...healthy(), version, permissions: rights })[0]?.message;
}

it.each(['v1.34.1-eks-1', 'v1.35.0'])('asks for get on pods/portforward in Kubernetes %s', (version) => {
  expect(without('get', version)).toContain('you may not: get pods/portforward');
});

it('asks for create on pods/portforward from Kubernetes 1.35, and if the version is unknown', () => {
  expect(without('create', 'v1.34.1')).toContain('You may use all commands');
  for (const version of ['v1.35.0', '']) expect(without('create', version)).toContain('create pods/portforward');
});
