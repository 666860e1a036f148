import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { Network, TRAFFIC_KINDS } from '../../../src/api/index.ts';
import { exposureOf } from '../../../src/cli/network/single-exposure.ts';
import { buildSeatService } from '../../../src/operator/joint/children/service.ts';

const guide = readFileSync('docs/guides/firewalls.md', 'utf8');

it('has an Ingress for the Service that its invitation and its Network lead to', () => {
  const [ingress, shown] = [...guide.matchAll(/```yaml\n([^`]+)/g)].map(([, text = '']) => parse(text));
  const network = Network.parse(shown);
  const address = /network invite .* --address (\S+)/.exec(guide)![1]!;
  const { seat } = exposureOf('risk-0', { address }, false);
  expect(network.spec.seats).toEqual([seat]);
  const { metadata, spec } = buildSeatService({ ...network, metadata: { name: 'risk', uid: 'uid' } } as never, seat)!;
  const [{ host, http }] = ingress.spec.rules;
  expect([`${host}:443`, spec?.type, http.paths[0].backend.service]).toEqual([
    address,
    'ClusterIP',
    { name: metadata.name, port: { number: spec?.ports?.[0]?.port } },
  ]);
});

it('has each kind of traffic in the reference', () => {
  const reference = readFileSync('docs/reference/protocols.md', 'utf8');
  expect(Object.keys(TRAFFIC_KINDS).filter((kind) => !reference.includes(`\n| \`${kind}\` | `))).toEqual([]);
});
