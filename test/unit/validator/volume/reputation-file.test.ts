import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import { Problems } from '../../../../src/validator/problems.ts';
import { reputationService } from '../../../../src/validator/volume/reputation-file.ts';
import { folder } from '../../network/chunks/fixtures.ts';

it('reputations that change while the validator is idle are saved only once it has work again', async () => {
  const [book, file] = [new ReputationBook({ now: () => 0 }), join(await folder(), 'reputation.json')];
  const idleness = { isIdle: true };
  const { run } = reputationService(book, file, { problems: new Problems(), idleness }).loops![0]!;
  book.challengeFailed('anna');
  await run(new AbortController().signal);
  expect(existsSync(file)).toBe(false);
  idleness.isIdle = false;
  await run(new AbortController().signal);
  expect(existsSync(file)).toBe(true);
});
