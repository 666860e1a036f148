import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeObject } from '../../../../src/embedded/server/protobuf/decode.ts';
import { StatusError } from '../../../../src/embedded/status-error.ts';

/** Request bodies as kubectl 1.33 sends them. */
const SECRET = 'azhzAAoMCgJ2MRIGU2VjcmV0EioKFwoDb25lEgAaBG1hZGUiACoAMgA4AEIAEg0KA2tleRIGaGlkZGVuGgAaACIA';
const BUDGET =
  'azhzAAogCglwb2xpY3kvdjESE1BvZERpc3J1cHRpb25CdWRnZXQSQAoXCgNvbmUSABoEbWFkZSIAKgAyADgAQgASGQoJCAEQABoDNTAlEgwKCgoDYXBwEgN3ZWIaCggAGAAgACgAMAAaACIA';
const bytes = (text: string): Buffer => Buffer.from(text, 'base64');

test('a Secret from kubectl is decoded', () => {
  expect(decodeObject(bytes(SECRET))).toEqual({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'one', namespace: 'made' },
    data: { key: Buffer.from('hidden').toString('base64') },
  });
});

test('numbers, percentages and selectors keep their form', () => {
  expect(decodeObject(bytes(BUDGET))).toEqual({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'one', namespace: 'made' },
    spec: { minAvailable: '50%', selector: { matchLabels: { app: 'web' } } },
  });
});

test('a kind without known field numbers must be sent as JSON', () => {
  const pod = Buffer.from(bytes(SECRET).toString('latin1').replace('Secret', 'Potato'), 'latin1');
  expect(() => decodeObject(pod)).toThrow(/accepted media types include: application\/json/);
});

test('arbitrary bytes are decoded as an object or refused', () => {
  const broken = fc.tuple(fc.nat(bytes(BUDGET).length - 1), fc.uint8Array({ maxLength: 12 })).map(([at, junk]) => {
    const body = bytes(BUDGET);
    return Buffer.concat([body.subarray(0, at), junk, body.subarray(at + junk.length)]);
  });
  fc.assert(
    fc.property(
      fc.oneof(
        broken,
        fc.uint8Array().map((junk) => Buffer.concat([Buffer.from('k8s\0'), junk])),
      ),
      (body) => {
        try {
          expect(decodeObject(body)).toBeTypeOf('object');
        } catch (error) {
          expect(error).toBeInstanceOf(StatusError);
        }
      },
    ),
    { numRuns: 2000 },
  );
});
