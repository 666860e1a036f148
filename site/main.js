// main.js build: builds the site into site/dist. main.js serve PORT: shows it on this machine only.
import { cpSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { preview } from 'vite';
import { build } from 'vitepress';
import { faultsOf } from './faults.ts';
import { pagesOf } from './pages.ts';

const site = import.meta.dirname;
const dist = join(site, 'dist');

async function buildSite() {
  const [pages, built] = [join(site, '.work/pages'), join(site, '.work/built')];
  rmSync(join(site, '.work'), { recursive: true, force: true });
  for (const [file, content] of pagesOf(dirname(site))) {
    mkdirSync(dirname(join(pages, file)), { recursive: true });
    writeFileSync(join(pages, file), content);
  }
  cpSync(join(site, 'node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js'), join(pages, 'public/mermaid.js'));
  await build(site, { outDir: built });
  const files = globSync('**/*.html', { cwd: built });
  const faults = faultsOf(new Map(files.map((file) => [`/${file}`, readFileSync(join(built, file), 'utf8')])));
  if (faults.length > 0) throw new Error(faults.join('\n'));
  rmSync(dist, { recursive: true, force: true });
  renameSync(built, dist);
}

async function serve(port) {
  const options = { root: site, configFile: false, appType: 'mpa', preview: { host: '127.0.0.1', port } };
  const { resolvedUrls } = await preview(options);
  console.log(`The manual is at ${resolvedUrls.local[0]} until you press Ctrl-C.`);
}

try {
  await (process.argv[2] === 'serve' ? serve(Number(process.argv[3])) : buildSite());
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
