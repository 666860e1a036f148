import { expect, it } from 'vitest';
import { checkChains } from '../../../../src/cli/chain/check-chains.ts';
import { healthy } from '../doctor/facts.ts';

it.each([
  { status: 'True', reason: 'Reconciled' },
  { status: 'False', reason: 'ChainUnreachable' },
  { status: 'False', reason: 'ChainUnsupported' },
  { status: 'Unknown', reason: 'Pending' },
])('names bonds at risk while ChainConnected has the reason $reason', (connected) => {
  const conditions = [
    { type: 'ChainConnected', message: '', ...connected },
    { type: 'BondsSafe', status: 'False', reason: 'CannotAnswer', message: 'A bond is at risk.' },
  ];
  const network = { metadata: { name: 'flock' }, spec: {}, status: { conditions } } as never;
  const findings = checkChains({ ...healthy(), networks: { value: [network] } });
  expect(findings.filter(({ message }) => message.includes('bond'))).toMatchObject([
    { level: 'warning', message: 'Network flock: A bond is at risk.' },
  ]);
});
