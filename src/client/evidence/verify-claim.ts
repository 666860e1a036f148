/** Checks the accusation of a false claim without a cluster, by repeating the update. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isTraining, readSpec, type TrainingSpec } from '../../api/index.ts';
import { ARITHMETIC } from '../../lib/base/index.ts';
import { safe, sha256OfData } from '../../ml/data/index.ts';
import { fileFetcher } from '../../ml/downloads/index.ts';
import { type Repeated, repeatOffline } from '../../ml/learning/index.ts';
import type { FalseClaim } from '../../network/audit/index.ts';
import { usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { printable } from '../pod/exchange.ts';
import { type ClaimFiles, dataOf, startOf } from './claim-files.ts';
import { offlineBase } from './offline-base.ts';
import { undecided, type Verdict } from './verdict.ts';

/** The caller has checked the signature. Spec and files count only if they give the signed terms. @throws if files are missing or unusable */
export async function verifyClaim(accusation: FalseClaim, given: ClaimFiles, io: ClientIo): Promise<Verdict> {
  const { arithmetic } = accusation.opening.signed.commitment.terms;
  if (arithmetic !== ARITHMETIC)
    return undecided(`it was computed with version ${arithmetic} of the arithmetic, and this is version ${ARITHMETIC}`);
  const { spec } = readSpec(accusation.model.spec);
  if (spec === undefined || !isTraining(spec)) return undecided('this release cannot read the spec in it');
  const repeated = await repeat(accusation, spec, given, io);
  if (repeated.verdict === 'incomparable') return undecided(repeated.why);
  if (repeated.verdict === 'wrong') return { finding: 'proven', why: repeated.what };
  return { finding: 'refuted', why: 'the update gives the result that the validator has claimed' };
}

async function repeat(
  { opening, model }: FalseClaim,
  spec: TrainingSpec,
  given: ClaimFiles,
  io: ClientIo,
): Promise<Repeated> {
  const { model: uid, terms } = opening.signed.commitment;
  await using opened = new AsyncDisposableStack();
  const scratch = await mkdtemp(join(tmpdir(), 'murmur-evidence-'));
  opened.defer(() => rm(scratch, { recursive: true, force: true }));
  const { fetch, close } = fileFetcher(io.env, 'public');
  opened.defer(close);
  const options = { given, folder: io.folder, fetch, scratch, signal: io.signal };
  const data = await dataOf(spec, options, opened);
  const digest = await sha256OfData(data, safe`the data file`);
  if (digest !== terms.data) {
    const why = `the data have the SHA-256 ${digest}, but the validator has signed ${terms.data}`;
    throw usageError(why, 'Name the file that the validators train on with --data.');
  }
  const start = await startOf(spec, options);
  const { pretrained } = spec.architecture;
  const base =
    pretrained &&
    (await offlineBase(
      {
        cid: terms.base ?? '',
        pretrained: { ...pretrained, commit: model.commit },
        folder: given.base,
        isDownloaded: given.download,
        scratch,
      },
      io,
    ));
  const init = { uid, name: printable(model.name), spec, probeSeed: model.probeSeed };
  // The scratch folder and the files must stay until it has ended.
  return await repeatOffline({ model: init, split: model.split, data, start, base, scratch }, opening);
}
