import { expect, it } from 'vitest';
import { Neighbours } from '../../../src/validator/neighbours.ts';
import { heldOf, report, version } from './fixtures.ts';

function heard() {
  let now = 0;
  const neighbours = new Neighbours(() => now);
  const pass = (milliseconds: number) => {
    now += milliseconds;
  };
  return { neighbours, pass };
}

it('ignores a report after twenty seconds', () => {
  const { neighbours, pass } = heard();
  neighbours.onReport('anna', report({ node: 'anna' }));
  pass(20_000);
  expect(neighbours.report('anna')?.node).toBe('anna');
  pass(1);
  expect(neighbours.report('anna')).toBeUndefined();
});

it('drops the reports of peers that are no longer members', () => {
  const { neighbours } = heard();
  neighbours.onReport('anna', report());
  neighbours.onReport('bert', report());
  neighbours.keepOnly(new Set(['bert']));
  expect(neighbours.report('anna')).toBeUndefined();
  expect(neighbours.report('bert')).toBeDefined();
});

it('gives the recently reported ages of a model', () => {
  const { neighbours, pass } = heard();
  const of = (uid: string, age: number) => ({ uid, age, loss: null, accuracy: null, divergence: null });
  neighbours.onReport('anna', report({ models: [of('digits', 300), of('spam', 7)] }));
  pass(15_000);
  neighbours.onReport('bert', report({ models: [of('digits', 500)] }));
  neighbours.onReport('carl', report());
  expect(neighbours.agesOf('digits')).toEqual([300, 500]);
  pass(15_000);
  expect(neighbours.agesOf('digits')).toEqual([500]);
});

it('remembers a model while those of many jobs have their turn in reports', () => {
  const { neighbours, pass } = heard();
  for (let turn = 0; turn < 16; turn++) {
    const models = Array.from({ length: 16 }, (_, at) => ({
      uid: `${turn}-${at}`,
      age: 7,
      loss: null,
      accuracy: null,
      divergence: null,
    }));
    pass(4000);
    neighbours.onReport('anna', report({ models }));
  }
  expect(neighbours.agesOf('0-0')).toEqual([7]);
});

it('gives what a neighbour holds of a version as a map', () => {
  const { neighbours } = heard();
  const built = version(5);
  neighbours.onReport('anna', report({ held: [heldOf(built, [0, 4])] }));
  expect([...(neighbours.map('anna', built.cid.toString(), 5)?.indexes() ?? [])]).toEqual([0, 4]);
  expect(neighbours.map('anna', version(5, 101).cid.toString(), 5)).toBeUndefined();
});

it('ignores a buffer map of a wrong length, or with bits beyond its end', () => {
  const { neighbours } = heard();
  const built = version(5);
  neighbours.onReport('anna', report({ held: [{ ...heldOf(built, [0]), bitmap: Uint8Array.of(0xff) }] }));
  expect(neighbours.map('anna', built.cid.toString(), 5)).toBeUndefined();
  expect(neighbours.map('anna', built.cid.toString(), 6)).toBeUndefined();
});
