import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, Model } from '../../../src/api/index.ts';
import { workersFor } from '../../../src/cli/worker/opt-in.ts';
import {
  generateIdentity,
  parseWorkerInvitation,
  workerInvitationText,
} from '../../../src/network/membership/index.ts';

const model = (learning: object, more: object = {}): Model =>
  Model.parse({
    ...{ apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'digits' }, ...more },
    spec: { data: { source: { builtin: 'digits' } }, learning },
  });

describe('opting in', () => {
  it.each([
    ['--expose LoadBalancer', model({})],
    ['with learning.audit', model({ audit: {} })],
    ['All owners must agree', model({}, { status: { agreedUid: 'uid' } })],
    ['in a job', model({}, { metadata: { name: 'job-1', annotations: { [ANNOTATIONS.job]: '1' } } })],
  ])('is refused with the fix "%s"', (fix, refused) => {
    expect(() => workersFor(refused, { enable: true }, false)).toThrow(
      expect.objectContaining({ fix: expect.stringContaining(fix) }),
    );
  });

  it('opens a node port unasked only in an embedded cluster', () => {
    const flags = { enable: true, address: 'a.example:30404' };
    expect(workersFor(model({}), flags, false).service).toBeUndefined();
    expect(workersFor(model({}), flags, true).service).toEqual({ type: 'NodePort' });
  });

  it('forgets the address of a node only for a load balancer', () => {
    const workers = {
      admit: 'Invited',
      max: 4,
      address: 'a.example:30404',
      service: { type: 'NodePort', nodePort: 30_404 },
    };
    expect(workersFor(model({ workers }), { expose: 'NodePort' }, false)).toEqual(workers);
    expect(workersFor(model({ workers }), { expose: 'LoadBalancer' }, false).address).toBeUndefined();
  });
});

describe('an invitation', async () => {
  const { key, peerId } = await generateIdentity();
  const invitation = {
    ...{ network: 'ns/default', model: 'digits', modelUid: 'uid', name: 'laptop', until: new Date(1e12) },
    ...{ addresses: ['/ip6/::1/tcp/4004'], hosts: [peerId], identity: new Uint8Array(key) },
  };
  const text = workerInvitationText(invitation);

  it('survives an editor of Windows', () => {
    expect(parseWorkerInvitation(`\uFEFF${text.replaceAll('\n', '\r\n')}`)).toEqual(invitation);
  });

  it.each([
    ['not an invitation', text.slice(0, -9)],
    ['for a user', text.replace('WorkerInvitation', 'Invitation')],
    ['another release', text.replace('/v1', '/v2')],
    ['"addresses" is not valid', text.replace('/ip6/::1/tcp/4004', '/unix/socket')],
    ['"identity" is not valid', text.replace(/("identity": ")..../, '$1')],
  ])('is refused with "%s"', (says, changed) => {
    expect(() => parseWorkerInvitation(changed)).toThrow(says);
  });
});
