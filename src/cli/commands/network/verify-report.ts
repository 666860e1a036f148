import { summedWarnings } from '../../../api/index.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { plural } from '../../../client/numbers.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { printable } from '../../../network/joint/index.ts';
import { pooledLines } from '../../common-rounds/result.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { isPage, OtherPageError, readReportText, verifyReport, writeReportFiles } from '../../network/report/files.ts';
import { LaterFormatError, reportDigest } from '../../network/report/format.ts';
import { pageOf } from '../../network/report/page/page.ts';
import { InvalidReportError, type ProvenVersion } from '../../network/report/prove.ts';
import { earlierSettingsText, notProvenIn, uncountedText } from '../../network/report/standing.ts';
import type { StudiedModel, Study } from '../../network/report/study.ts';
import { printJson } from '../../render/json.ts';
import { table } from '../../render/table.ts';

type Flags = OutputFlags & { readonly release: string; readonly out?: string };

/** Verifies the signed parts of a report, without a cluster. */
export async function networkVerifyReport(file: string, flags: Flags, io: Io): Promise<void> {
  const text = await readReportText(file, io);
  const writePage = async (study: Study): Promise<void> => {
    if (flags.out === undefined) return;
    await writeReportFiles([{ file: flags.out, text: pageOf(study) }], io);
    io.note(`Wrote the page of its data to ${flags.out}.`);
  };
  const study = await verifyReport(text).catch(async (error: unknown) => {
    if (error instanceof OtherPageError) await writePage(error.study);
    throw explained(error, file, flags);
  });
  await writePage(study);
  const { proven, report } = study;
  const digest = reportDigest(report);
  if (flags.output === 'json')
    return printJson(io.out, 'ReportVerdict', { valid: true, digest, ...proven, notProven: notProvenIn(study) });
  const lines = [
    `The signed parts of ${file} are valid.${isPage(text) ? ' The page shows exactly what its data say.' : ''}`,
    '',
    'Proven by signatures:',
    ...provenLines(study).map((line) => `  ${line}`),
    '',
    'Not proven:',
    ...notProvenIn(study).map((line) => `  ${line}`),
    '',
    `The digest of the report is ${digest}.`,
  ];
  io.out.write(`${lines.map(printable).join('\n')}\n`);
}

function explained(error: unknown, file: string, { release }: Flags): unknown {
  if (error instanceof LaterFormatError) return failed(`${file}: ${error.message}.`, 'Use a later release of murmur.');
  if (error instanceof MalformedError) {
    return usageError(
      `${file}: ${error.message}.`,
      'Pass a file of `murmur network report`. After a file of agreements, also name the folder of `murmur pull`.',
    );
  }
  if (!(error instanceof InvalidReportError)) return error;
  const message = `${file} is not valid: ${error.message}.`;
  if (!(error instanceof OtherPageError)) return failed(message, 'Do not rely on it. Ask the site for its own copy.');
  const writer = error.study.report.release;
  return failed(
    writer === release
      ? message
      : `${message} It names release ${writer}, whose pages may differ from those of ${release}.`,
    'Do not rely on this page. Its data are valid: add --out checked.html, and read that file instead.',
  );
}

function provenLines({ proven: { agreement, owners }, models, chain, agreement: { name } }: Study): string[] {
  const columns = [
    { head: 'OWNER', cell: (one: (typeof owners)[number]) => one.name },
    { head: 'AUTHORITY', cell: (one: (typeof owners)[number]) => one.authority },
  ];
  const earlier = chain.length > 1 ? ` It follows ${plural(chain.length - 1, 'earlier agreement')}, also signed.` : '';
  return [
    `These keys have signed agreement ${agreement.number} of ${name}, digest ${agreement.digest}.${earlier}`,
    ...table(columns, owners).map((line) => `  ${line}`),
    ...models.flatMap(modelLines),
  ];
}

function modelLines(model: StudiedModel): string[] {
  const { name, result, last, rounds, isNamedBest, isSummed, pooled, trainedUnder } = model;
  if (result === undefined || last === undefined)
    return [`Model ${name}: only its settings. The report has no version.`];
  const signers = ({ certificate }: ProvenVersion): string =>
    certificate ? `Signed by ${certificate.signedBy.join(', ')}, under agreement ${certificate.agreement}.` : '';
  const details = [
    signers(result),
    trainedUnder === undefined ? '' : `It ${earlierSettingsText(trainedUnder)}`,
    isNamedBest ? '' : 'The site has chosen it among the certified versions. That choice is not signed.',
    last.cid === result.cid
      ? ''
      : `Version ${last.number} ${isNamedBest ? 'names it as the best' : 'is certified too'}. ${signers(last)}`,
    rounds === undefined
      ? ''
      : `The run ${rounds.hasEnded ? 'had ended' : 'had not ended'} after ${plural(rounds.rounds, 'round')}. ` +
        `Rounds in which each owner counted: ${rounds.members.map((one) => `${one.name} ${one.rounds}`).join(', ')}.`,
    uncountedText(model) ?? '',
    ...(rounds?.summed?.rows === undefined
      ? []
      : [`The last secure sum was over ${plural(rounds.summed.rows, 'training row')}.`]),
    ...(isSummed ? pooledLines(pooled) : []),
    ...summedWarnings(rounds ?? {}).map((one) => `! ${one}`),
  ];
  return [
    `Model ${name}: version ${result.number}, CID ${result.cid}`,
    ...details.flatMap((line) => (line === '' ? [] : `  ${line}`)),
  ];
}
