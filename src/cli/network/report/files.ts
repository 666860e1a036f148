/** Reads, verifies and writes the two files of a report. */
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { failed, fileReason, usageError } from '../../../client/errors.ts';
import { decodeText } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import { canonicalJson } from '../../../network/joint/index.ts';
import type { Io } from '../../io.ts';
import { decodeReport, LaterFormatError, type Report } from './format.ts';
import { jsonInPage, pageOf } from './page/page.ts';
import { InvalidReportError } from './prove.ts';
import { type Study, studyOf } from './study.ts';

const MAX_REPORT_BYTES = 64 * 1024 * 1024;

/** Thrown if the data of a page are valid, and the page is not the one that they give. */
export class OtherPageError extends InvalidReportError {
  readonly study: Study;

  constructor(study: Study) {
    super('the page shows something else than its data say');
    this.study = study;
  }
}

export const isPage = (text: string): boolean => text.trimStart().startsWith('<');

const reportIn = (text: string): Report => decodeReport(isPage(text) ? jsonInPage(text) : text);

/** @param text of either file @throws MalformedError, LaterFormatError, InvalidReportError */
export async function verifyReport(text: string): Promise<Study> {
  const given = reportIn(text);
  const study = await studyOf(given);
  if (canonicalJson(given.proven) !== canonicalJson(study.report.proven))
    throw new InvalidReportError('what it calls proven is not what was signed');
  if (canonicalJson(given.pooled) !== canonicalJson(study.report.pooled))
    throw new InvalidReportError('its pooled figures do not follow from those of the sites');
  // Mail can change the ends of lines, which browsers ignore.
  if (isPage(text) && text.replaceAll('\r\n', '\n') !== pageOf(study)) throw new OtherPageError(study);
  return study;
}

/** @throws CommandError */
export async function readReportText(file: string, { folder }: Pick<Io, 'folder'>): Promise<string> {
  const fix = 'Check the name of the file.';
  const bytes = await buffer(createReadStream(resolve(folder, file), { end: MAX_REPORT_BYTES })).catch((error) => {
    throw usageError(`${file} cannot be read: ${fileReason(error)}.`, fix);
  });
  if (bytes.byteLength > MAX_REPORT_BYTES) throw usageError(`${file} has more than ${MAX_REPORT_BYTES} bytes.`, fix);
  return decodeText(bytes);
}

/**
 * Writes all files or, if one of them has something else than a report, none.
 * @returns their paths @throws CommandError
 */
export async function writeReportFiles(
  files: readonly { readonly file: string; readonly text: string }[],
  io: Pick<Io, 'folder'>,
): Promise<string[]> {
  const fix = 'Choose another file with --out.';
  for (const { file, text } of files) {
    if (Buffer.byteLength(text) > MAX_REPORT_BYTES)
      throw failed(`${file} would have more than ${MAX_REPORT_BYTES} bytes.`, 'Agree on fewer or smaller models.');
    if (!(await mayReplace(resolve(io.folder, file))))
      throw failed(`${file} exists, and is no report that this release can read.`, fix);
  }
  const written = files.map(async ({ file, text }) => {
    const path = resolve(io.folder, file);
    await writeFile(path, text).catch((error: unknown) => {
      throw failed(`${file} cannot be written: ${fileReason(error)}.`, fix);
    });
    return path;
  });
  return Promise.all(written);
}

async function mayReplace(path: string): Promise<boolean> {
  try {
    reportIn(decodeText(await buffer(createReadStream(path, { end: MAX_REPORT_BYTES }))));
    return true;
  } catch (error) {
    if (error instanceof MalformedError || error instanceof LaterFormatError) return false;
    if (errorCode(error) === undefined) throw error;
    return errorCode(error) === 'ENOENT';
  }
}
