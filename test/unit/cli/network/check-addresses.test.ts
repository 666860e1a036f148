import { expect, it } from 'vitest';
import { checkAddresses } from '../../../../src/cli/network/check-addresses.ts';
import { agreedSpecOf } from '../../../../src/network/joint/index.ts';
import { AGREED, CODE } from '../../network/joint/code/agreed-code.ts';
import { MODEL, ownersOf, PARTIES } from '../../network/joint/owners.ts';

const code = { ...MODEL, uid: 'code', spec: AGREED };
const common = { ...code, spec: agreedSpecOf({ code: CODE, learning: { commonRounds: {} } }).spec };

/** The first owners have addresses, and the others only dial out. */
const agreement = (exposed: number, dialling: number, model = MODEL) => ({
  models: [model],
  owners: ownersOf(PARTIES.slice(0, exposed + dialling)).map((one, at) => ({
    ...one,
    seats: one.seats.slice(at < exposed ? 0 : 1),
  })),
});

it.each([
  ['code with one owner that dials', agreement(2, 1, code), undefined],
  ['common rounds with one address', agreement(1, 3, common), undefined],
  ['a table with one address', agreement(1, 3), undefined],
  ['a last owner without an address', agreement(0, 1), agreement(1, 1)],
  ['a network that has had no address before', agreement(0, 2), agreement(0, 2)],
  ['code whose owners have dialled before', agreement(1, 2, code), agreement(1, 3, code)],
])('accepts %s', (_, next, current) => {
  expect(() => checkAddresses(next, current)).not.toThrow();
});

it.each([
  ['no address at all', agreement(0, 2, common), undefined, 'No owner'],
  ['the loss of the last address', agreement(0, 2), agreement(1, 1), 'No owner'],
  ['code with two owners that dial', agreement(1, 2, code), undefined, 'b, c only dial out'],
  ['a second owner that dials', agreement(1, 2, code), agreement(1, 1, code), 'b, c only dial out'],
  ['new code among owners that dial', agreement(1, 2, code), agreement(1, 2), 'model sepsis'],
])('refuses %s', (_, next, current, words) => {
  expect(() => checkAddresses(next, current)).toThrow(words);
});
