import { expect, test } from 'vitest';
import { defaultFolder } from '../../../../src/cli/commands/pull.ts';

test.each([
  ['resnet', './resnet-weights'],
  ['flower', './flower-weights'],
  ['absent', './absent'],
])('the weights of a Model %s go to %s beside the samples of code', async (model, folder) => {
  expect(await defaultFolder(model, 'samples/code')).toBe(folder);
});
