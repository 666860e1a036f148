import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeAgreements } from '../../../../../src/network/joint/index.ts';
import { hasHistory, unpack } from '../../../releases/sources.ts';
import { folder } from '../../../validator/fixtures.ts';
import { a, b, first } from '../owners.ts';
import { AGREED } from './agreed-code.ts';

test.runIf(hasHistory())('release 0.4.0 reads an agreement with code, and says that it needs an upgrade', async () => {
  const old = createRequire(import.meta.url)(join(await unpack('0.4.0', await folder()), 'joint/index.ts'));
  const agreement = { ...first(a, b), models: [{ uid: 'uid', name: 'app', spec: AGREED }] };
  const [read] = old.decodeAgreements(encodeAgreements([{ agreement, signatures: {} }]));
  expect(old.modelProblems(read.agreement.models[0].spec)).toEqual([
    'code is unknown to this release: remove it, or upgrade.',
  ]);
  expect(old.maySign([read], old.agreementDigest(read.agreement), a.card.authority)).toMatchObject({ ok: false });
});
