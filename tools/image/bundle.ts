/**
 * bundle.ts FOLDER [ENTRY]: bundles the program and most of its packages, so that `node FOLDER/main.js` starts sooner and takes less memory.
 * The folder must be inside of the project, where the bundle finds data files and the other packages. See docs/adr/0122-bundle.md.
 */
import { dirname, join, relative, resolve, sep } from 'node:path';
import { build, type Plugin } from 'rolldown';

const SOURCES = join(import.meta.dirname, '../../src/');

/** These packages load files that lie beside their own, or share their state with an add-on. */
const WITH_OWN_FILES = /^(@tensorflow|@jsquash|@mlc-ai|@resvg|wasm-vips)(\/|$)/;
/** These packages are large, are loaded on demand, and may be installed later than the bundle is made. */
const ON_DEMAND = /^(@aws-sdk|@kubernetes|viem)(\/|$)/;

/** Matches the address of a thread's entry, and any other use of a module's own address. */
const OWN_ADDRESS = /new URL\('(\.\/[\w-]*worker\.ts)', import\.meta\.url\)|import\.meta\.url/g;

/** Bundles the entries of threads too. Otherwise a module keeps the address of its source, from which it finds other files. */
const addresses = (folder: string): Plugin => ({
  name: 'addresses',
  transform: {
    filter: { code: 'import.meta.url' },
    handler(code, id) {
      return code.replace(OWN_ADDRESS, (_all, worker?: string) => {
        if (worker === undefined) return `(new URL(${JSON.stringify(relative(folder, id))}, import.meta.url).href)`;
        const entry = join(dirname(id), worker);
        const fileName = relative(SOURCES, entry).replaceAll(sep, '-').replace(/ts$/, 'js');
        this.emitFile({ type: 'chunk', id: entry, fileName });
        return `new URL('./${fileName}', import.meta.url)`;
      });
    },
  },
});

const [folder, main = join(SOURCES, 'cli/main.ts')] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: node tools/image/bundle.ts FOLDER [ENTRY]');

await build({
  cwd: dirname(SOURCES),
  input: { main },
  platform: 'node',
  external: [WITH_OWN_FILES, ON_DEMAND],
  plugins: [addresses(resolve(folder))],
  // Our modules have no side effects on import. So a command loads only those files of a module that it uses.
  treeshake: { moduleSideEffects: [{ test: /\.ts$/, sideEffects: false }] },
  output: {
    dir: resolve(folder),
    // V8 keeps the text of a module in memory, with its comments, and in twice the space unless it is ASCII.
    comments: false,
    charset: 'ascii',
    // Some errors take their name from their class, and stack traces should be readable.
    keepNames: true,
    minify: false,
  },
}).catch((error: Error) => {
  // The message shows the faulty line. The bundler's stack would only hide it.
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
});
