import { expect, it } from 'vitest';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { steadyBases } from '../../../../src/validator/pretrained/steady-bases.ts';
import type { BaseState } from '../../../../src/validator/pretrained/types.ts';

it.each([
  ['ready', 'the spec has changed', { generation: 2 }],
  ['pending', 'the spec names another base', { generation: 2, base: { cid: 'b' } }],
  ['pending', 'the spec is the same', {}],
])('a base that is checked again counts as %s if %s', (kind, _, changes) => {
  const model = { uid: 'm', generation: 1, base: { cid: 'a' } } as CharterModel;
  let state = { kind: 'ready', base: { cid: 'a' } } as BaseState;
  const stateOf = steadyBases({ state: () => state }, () => [model]);
  stateOf(model);
  Object.assign(model, changes);
  state = { kind: 'pending', progress: '' };
  expect(stateOf(model)?.kind).toBe(kind);
});
