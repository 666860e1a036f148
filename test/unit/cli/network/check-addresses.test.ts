import { expect, it } from 'vitest';
import { checkAddresses } from '../../../../src/cli/network/check-addresses.ts';
import { AGREED } from '../../network/joint/code/agreed-code.ts';
import { MODEL, ownersOf, PARTIES } from '../../network/joint/owners.ts';

const code = { ...MODEL, uid: 'code', spec: AGREED };

/** The first owners have addresses, and the others only dial out. */
const agreement = (exposed: number, dialling: number, model = MODEL) => ({
  models: [model],
  owners: ownersOf(PARTIES.slice(0, exposed + dialling)).map((one, at) => ({
    ...one,
    seats: one.seats.slice(at < exposed ? 0 : 1),
  })),
});

it.each([
  ['code with one address', agreement(1, 3, code), undefined],
  ['a table with one address', agreement(1, 3), undefined],
  ['a last owner without an address', agreement(0, 1), agreement(1, 1)],
  ['a network that has had no address before', agreement(0, 2), agreement(0, 2)],
])('accepts %s', (_, next, current) => {
  expect(() => checkAddresses(next, current)).not.toThrow();
});

it.each([
  ['no address at all', agreement(0, 2, code), undefined, 'No owner'],
  ['the loss of the last address', agreement(0, 2), agreement(1, 1), 'No owner'],
])('refuses %s', (_, next, current, words) => {
  expect(() => checkAddresses(next, current)).toThrow(words);
});
