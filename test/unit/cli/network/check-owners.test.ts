import { expect, it } from 'vitest';
import type { Network } from '../../../../src/api/index.ts';
import { examine } from '../../../../src/cli/doctor/examine.ts';
import { healthy } from '../doctor/facts.ts';

const owner = (name: string, more: object = {}) => ({
  name,
  weight: 1,
  seats: 3,
  exposed: 1,
  connected: 3,
  models: [],
  ...more,
});
const ago = (ms: number): string => new Date(healthy().serverNow - ms).toISOString();

function said(...owners: readonly ReturnType<typeof owner>[]): readonly string[] {
  const network = { metadata: { name: 'ward' }, spec: { owner: 'a' }, status: { owners } } as unknown as Network;
  return examine({ ...healthy(), networks: { value: [network] } })
    .filter(({ check }) => check === 'owners')
    .map(({ level, message }) => `${level}: ${message}`);
}

it('says which owners can be reached, and why the others cannot', () => {
  expect(
    said(
      owner('a'),
      owner('b', { connected: 2 }),
      owner('c', { connected: 0, lastContact: ago(600_000), problem: 'c.example:4003 refuses the connection' }),
      owner('d', { connected: 0, exposed: 0 }),
      owner('e', { connected: 0, blocked: true }),
    ),
  ).toEqual([
    'ok: Owner b of network ward is connected with 2 of 3 seats.',
    `error: Owner c of network ward cannot be reached since ${ago(600_000)}: c.example:4003 refuses the connection.`,
    'error: Owner d of network ward cannot be reached: it only dials, and has not reached our seats.',
    'warning: Owner e of network ward is blocked.',
  ]);
});

it('warns of two owners that only dial and depend on a third', () => {
  expect(
    said(owner('a', { exposed: 0 }), owner('b', { exposed: 0, connected: 0, lastContact: ago(70_000) }), owner('c')),
  ).toEqual([
    'warning: Owner b of network ward is heard from, but not connected, so we exchange no models with it: both sides only dial.',
    'ok: Owner c of network ward is connected with 3 of 3 seats.',
    'warning: Only c exposes a seat in network ward, so all connections depend on it.',
  ]);
});

it('is content with an owner that is reached through another', () => {
  const [first] = said(
    owner('a', { exposed: 0 }),
    owner('b', { exposed: 0, connected: 0, indirect: true }),
    owner('c'),
  );
  expect(first).toMatch(/^ok: Owner b .* through another owner/);
});

it('blames no other owner while our own seats do not report', () => {
  expect(said(owner('a', { connected: 0, exposed: 0 }), owner('b', { connected: 0, exposed: 0 }))).toEqual([
    'error: No seat of ours in network ward is reporting.',
    'error: No owner of network ward exposes a seat, so none can connect.',
  ]);
});

it('says that a Network has no agreement yet', () => {
  expect(said()).toEqual(['warning: Network ward has no agreement in force.']);
});

it('names the hop and its fix while the seats still collect signatures', () => {
  const problem = 'our proxy squid:3128 wants a password (407); add USER:PASSWORD@ to the Secret of spec.proxy';
  const status = { owners: [owner('a', { exposed: 0 }), owner('b', { connected: 0, problem })] };
  const network = { metadata: { name: 'ward' }, spec: { owner: 'a', collectSignatures: true }, status };
  const findings = examine({ ...healthy(), networks: { value: [network as unknown as Network] } });
  expect(findings.filter(({ check }) => check === 'owners').slice(0, 2)).toMatchObject([
    { level: 'warning', message: 'Network ward has no agreement in force.' },
    {
      level: 'error',
      message: 'Owner b of network ward cannot be reached: our proxy squid:3128 wants a password (407).',
      fix: expect.stringMatching(/^Add USER:PASSWORD@ to the Secret .*: murmur network init ward --owner a/),
    },
  ]);
});
