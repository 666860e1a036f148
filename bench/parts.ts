import { type ParseArgsConfig, parseArgs } from 'node:util';

/** The figures of each part of a bench, by the name of the part. */
export type PartFigures<Name extends string, Part extends string = string> = Readonly<Record<Part, readonly Name[]>>;

/** Lists the parts and their figures, one part per line, for --help. */
export function listed(parts: PartFigures<string>): string {
  const width = Math.max(...Object.keys(parts).map(({ length }) => length));
  return Object.entries(parts)
    .map(([name, figures]) => `  ${name.padEnd(width)}  ${figures.join(', ')}`)
    .join('\n');
}

/** Runs the selected parts of a benchmark and collects their results. */
export class Parts<Part extends string, R extends { readonly name: string }> {
  /** Results of the completed parts. */
  readonly rows: R[] = [];
  readonly #wanted: ReadonlySet<string>;
  readonly #progress: (line: string) => void;

  /** @param only comma-separated names of parts and figures. Default: all. Exits if a name is unknown. */
  constructor(parts: PartFigures<R['name'], Part>, only: string | undefined, progress: (line: string) => void) {
    const known = Object.entries<readonly string[]>(parts);
    const named = only?.split(',') ?? Object.keys(parts);
    const unknown = named.find((name) => !known.flat(2).includes(name));
    if (unknown !== undefined) refuse(`There is no part or figure "${unknown}". See --help.`);
    const wanted = known.filter((names) => names.flat().some((name) => named.includes(name)));
    this.#wanted = new Set(wanted.map(([part]) => part));
    this.#progress = progress;
  }

  isWanted(part: Part): boolean {
    return this.#wanted.has(part);
  }

  /** Runs a part if it is selected. If it fails, the other parts still run, and the exit code is 1. */
  async run(part: Part, measure: () => Promise<readonly R[]>): Promise<void> {
    if (!this.isWanted(part)) return;
    this.#progress(part);
    const started = performance.now();
    try {
      this.rows.push(...(await measure()));
    } catch (error) {
      process.exitCode = 1;
      this.#progress(`${part} failed: ${String(error)}`);
    }
    this.#progress(`${part} took ${((performance.now() - started) / 1000).toFixed(0)} s`);
  }
}

/** Parses the command line. With --help, it prints `help` and exits. */
export function commandLine<const T extends ParseArgsConfig>(help: string, config: T): ReturnType<typeof parseArgs<T>> {
  if (!process.argv.includes('--help')) return parseArgs(config);
  console.log(help);
  process.exit(0);
}

/** Parses a positive whole number. Exits if it is invalid. */
export function wholeNumber(flag: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  return refuse(`--${flag} ${text}: give a whole number above 0.`);
}

/** Exits because of wrong usage. */
export function refuse(why: string): never {
  console.error(why);
  process.exit(2);
}
