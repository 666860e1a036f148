/** The image with Python and the packages of the code: the target `murmuration-python` of the Dockerfile. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { failed } from '../../../client/errors.ts';
import { projectFolder } from '../../../client/folders.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import { defined } from '../../../lib/base/index.ts';
import { errorCode } from '../../../lib/disk/index.ts';
import type { Io } from '../../io.ts';
import { script, toolOptions } from '../../up/settings.ts';
import { runStep } from '../steps.ts';
import type { CodeSource } from './source.ts';

const TARGET = 'murmuration-python';
const DOCKERFILE = join(projectFolder, 'Dockerfile');
/** torch.compile and Triton call a compiler while they run. */
const COMPILES = /^(torch|triton)\b/im;
/** From 3.10 on, which the package needs. The file may also name an environment, or an implementation before the version. */
const PYTHON_VERSION = /^[^#\d\n]*(3\.[1-9]\d)/m;

export interface CodeImage {
  /** Its tag changes with the arguments and with the Dockerfile. */
  readonly name: string;
  /** The build arguments of the Dockerfile. Requirements are as in a file for pip, one in each line. */
  readonly arguments: { readonly REQUIREMENTS?: string; readonly PYTHON?: string; readonly PACKAGES?: string };
}

/** Reads `.python-version` and `requirements.txt` of the code, or else the dependencies in its `pyproject.toml`. @throws CommandError */
export async function imageOf({ folder, entry }: CodeSource): Promise<CodeImage> {
  const nearest = async (file: string): Promise<string | undefined> =>
    (await textOf(join(folder, entry, '..', file), entry !== '.')) ?? (await textOf(join(folder, file)));
  const listed = await nearest('requirements.txt');
  const lines = listed?.split(/\r?\n/) ?? dependenciesIn((await textOf(join(folder, 'pyproject.toml'))) ?? '');
  const requirements = lines
    .map((line) => line.replace(/(^|\s)#.*$/, '').trim())
    // The folder itself and the package murmuration reach the pod in another way.
    .filter((line) => line !== '' && !/^((-e|--editable)\s+)?\.\/?$|^murmuration\b(?![-_.])/.test(line))
    .join('\n');
  const chosen = defined({
    REQUIREMENTS: requirements || undefined,
    PYTHON: (await nearest('.python-version'))?.match(PYTHON_VERSION)?.[1],
    PACKAGES: COMPILES.test(requirements) ? 'g++ python3-dev' : undefined,
  });
  const hash = createHash('sha256')
    .update(JSON.stringify(chosen))
    .update(await readFile(DOCKERFILE));
  return { name: `${TARGET}:${hash.digest('hex').slice(0, 12)}`, arguments: chosen };
}

/** PowerShell writes the output of `pip freeze` as UTF-16. */
async function textOf(file: string, isWanted = true): Promise<string | undefined> {
  try {
    const bytes = isWanted ? await readFile(file) : undefined;
    return bytes && new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(bytes);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw failed(`${file} cannot be read.`, 'Check its permissions.', error);
  }
}

/** The texts in `dependencies` of the table `[project]`. Pure. */
export function dependenciesIn(toml: string): readonly string[] {
  const project = toml.split(/^[ \t]*\[[ \t]*project[ \t]*\].*$/m)[1]?.split(/^[ \t]*\[[\w[]/m)[0] ?? '';
  const list = project.split(/^[ \t]*dependencies[ \t]*=[ \t]*\[/m)[1] ?? '';
  const found: string[] = [];
  for (const [token, basic, literal] of list.matchAll(/"((?:[^"\\\n]|\\.)*)"|'([^'\n]*)'|#.*|\]/g)) {
    if (token === ']') break;
    if (!token.startsWith('#')) found.push(literal ?? (basic ?? '').replace(/\\(.)/g, '$1'));
  }
  return found;
}

/** Builds the image unless it exists, and loads it into the nodes of a kind cluster. @throws CommandError */
export async function provideImage({ name, arguments: chosen }: CodeImage, cluster: string, io: Io): Promise<void> {
  const python = chosen.PYTHON === undefined ? [] : [`Python ${chosen.PYTHON}`];
  const packages = [...python, 'NumPy', ...(chosen.REQUIREMENTS?.split('\n') ?? [])].join(', ');
  await runStep(
    'image',
    io,
    async ({ say }) => {
      const options = toolOptions(io, io.signal, say);
      await script('image', ['python', name, ...Object.entries(chosen).map((one) => one.join('='))], options);
      await script('image', ['load', name, cluster], options);
    },
    () => printable(`${name} with ${packages}`),
  );
}

/** For a cluster that pulls its images. @returns the commands, and the name with the variable that they use */
export function buildCommands({ name, arguments: chosen }: CodeImage): { image: string; commands: readonly string[] } {
  const image = `$REGISTRY/${name}`;
  const inOneLine = (text: string): string =>
    text.includes('\n') ? `"$(printf '%s\\n' ${text.split('\n').map(quoted).join(' ')})"` : quoted(text);
  const flags = Object.entries(chosen).map(([key, value]) => ` --build-arg ${key}=${inOneLine(value)}`);
  const commands = [
    `docker build --target ${TARGET}${flags.join('')} --tag "${image}" - < ${quoted(DOCKERFILE)}`,
    `docker push "${image}"`,
  ];
  return { image, commands };
}
