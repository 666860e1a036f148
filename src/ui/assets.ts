/** The files that the browser loads: static ones from `data/ui`, and the modules of `page/`. */
import { readFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';

/** `.ts` in a checkout, else `.js`. */
const extension = import.meta.url.endsWith('.ts') ? '.ts' : '.js';

/** Reads a static file. `data` is beside both `src` and `dist`. */
export const staticText = (file: 'index.html' | 'style.css' | 'icon.svg'): Promise<string> =>
  readFile(new URL(`../../data/ui/${file}`, import.meta.url), 'utf8');

/** The document that the browser loads first. Its script fills in the rest. */
export const documentText = async (): Promise<string> =>
  (await staticText('index.html')).replace('page/main.js', `page/main${extension}`);

/** These files of page/ re-export from a folder outside of the page's URL. The browser gets the original instead. */
const SHARED_MODULES: ReadonlyMap<string, string> = new Map([
  ['duration', '../lib/base'],
  ['metric-labels', '../api/model'],
]);

/** The JavaScript of a module: as compiled, or in a checkout its source without types. Undefined if there is no such module. */
export async function moduleText(file: string): Promise<string | undefined> {
  if (!/^[a-z-]+\.[jt]s$/.test(file) || !file.endsWith(extension)) return undefined;
  const folder = SHARED_MODULES.get(file.slice(0, -extension.length)) ?? './page';
  const source = await readFile(new URL(`${folder}/${file}`, import.meta.url), 'utf8').catch(() => undefined);
  return source === undefined || extension === '.js' ? source : stripTypeScriptTypes(source);
}
