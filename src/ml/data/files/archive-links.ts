import path from 'node:path/posix';
import { DataError } from '../errors.ts';
import { type SafeText, safe } from '../safe-text.ts';
import { sizeText } from './limits.ts';

/** Maximum number of links in a chain of links to a file. */
const MAX_LINK_DEPTH = 8;
/** Maximum number of paths to one file. */
export const MAX_PATHS = 1000;
const MAX_LINKS = 200_000;
/** The cost of a path besides its name and content: the size of a tar header. */
const HEADER_BYTES = 512;

/** Path of a link's target in an archive; empty if it is outside. */
export function linkedPath(link: string, target: string): string {
  if (target === '' || path.isAbsolute(target)) return '';
  const found = path.normalize(path.join(path.dirname(link), target)).replace(/\/$/, '');
  return found === '.' || found === '..' || found.startsWith('../') ? '' : found;
}

/** The links in an archive, to find out under which other paths its files can be reached. */
export class ArchiveLinks {
  readonly #file: SafeText;
  readonly #byTarget = new Map<string, string[]>();
  readonly #limit: number;
  #size = 0;
  #spent = 0;

  /**
   * @param file for messages
   * @param limit bytes that links may add to the archive, as if they were copies. Names that are looked up count too.
   */
  constructor(file: SafeText, limit: number) {
    this.#file = file;
    this.#limit = limit;
  }

  get size(): number {
    return this.#size;
  }

  /** @throws DataError if there are too many */
  add(link: string, target: string): void {
    const from = path.normalize(link);
    // A link to a folder that contains it would never end.
    if (from.startsWith(`${target}/`)) return;
    if (++this.#size > MAX_LINKS) throw this.#tooMany(MAX_LINKS);
    const links = this.#byTarget.get(target);
    if (links === undefined) this.#byTarget.set(target, [from]);
    else links.push(from);
  }

  /** All paths that lead to a file of `bytes` bytes through links. @throws DataError if there are too many */
  pathsTo(file: string, bytes: number): readonly string[] {
    const found = new Set<string>();
    let last: readonly string[] = [path.normalize(file)];
    for (let step = 0; step < MAX_LINK_DEPTH && last.length > 0; step++) {
      last = last.flatMap((each) => this.#linksTo(each)).filter((each) => !found.has(each));
      for (const each of last) found.add(each);
      if (found.size > MAX_PATHS) throw this.#tooMany(MAX_PATHS);
    }
    this.#spend(found.size * bytes);
    return [...found];
  }

  /** Paths through links to the file itself, or to a folder that contains it. */
  #linksTo(file: string): string[] {
    const found: string[] = [];
    for (let end = file.length; end > 0; end = file.lastIndexOf('/', end - 1)) {
      this.#spend(end);
      for (const link of this.#byTarget.get(file.slice(0, end)) ?? []) {
        this.#spend(HEADER_BYTES + link.length + file.length - end);
        found.push(link + file.slice(end));
      }
    }
    return found;
  }

  #spend(bytes: number): void {
    this.#spent += bytes;
    if (this.#spent <= this.#limit) return;
    throw new DataError(
      'DataTooLarge',
      safe`The links in ${this.#file} stand for more than ${sizeText(this.#limit)}, the limit for a file of its size. Use fewer links.`,
    );
  }

  #tooMany(limit: number): DataError {
    return new DataError(
      'DataTooLarge',
      safe`${this.#file} has more than ${limit} links, or links that point to each other. Pack the files instead of links (tar -h).`,
    );
  }
}
