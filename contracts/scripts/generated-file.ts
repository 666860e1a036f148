import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** Writes a file of the repository. With --check it only compares, and sets the exit code if the file differs. */
export function writeOrCheck(path: string, text: string): void {
  const file = new URL(`../../${path}`, import.meta.url);
  if (!process.argv.includes('--check')) writeFileSync(file, text);
  else if (!existsSync(file) || readFileSync(file, 'utf8') !== text) {
    console.error(`${path} does not match its sources. Run: tools/contracts.sh generate`);
    process.exitCode = 1;
  }
}
