import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { fileReason, usageError } from '../../client/errors.ts';
import { decodeText } from '../../lib/base/index.ts';
import type { Io } from '../io.ts';

/** The text of `--chat-template`, with line breaks as Jinja reads them. @throws CommandError */
export async function readChatTemplate(file: string, { folder }: Pick<Io, 'folder'>): Promise<string> {
  const bytes = await readFile(resolve(folder, file)).catch((error: unknown) => {
    throw usageError(`${file} cannot be read: ${fileReason(error)}.`, 'Give --chat-template a file with Jinja.');
  });
  const template = decodeText(bytes).replaceAll(/\r\n?/g, '\n');
  if (template.includes('\uFFFD')) throw usageError(`${file} is not valid Unicode.`, 'Save it as UTF-8.');
  const fault = await (await import('../../ml/pretrained/index.ts')).syntaxErrorIn(template);
  if (fault !== undefined) throw usageError(`${file} is not valid Jinja (${fault}).`, 'Correct the template.');
  return template;
}
