// addresses.cjs FOLDER [run|first|later]: writes package.json and a copy of package-lock.json to FOLDER
// that has a download URL for each package, in the usual form for the configured registries.
// Without URLs npm requests each package's metadata first, which doubles the installation
// time. With a purpose, both files have only the packages of needed.cjs.
const { execFileSync } = require('node:child_process');
const { readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { manifestToRun, packagesToRun } = require('./needed.cjs');

const [folder, purpose] = process.argv.slice(2);
const settings = JSON.parse(execFileSync('npm', ['config', 'list', '--json'], { encoding: 'utf8' }));
const lock = JSON.parse(readFileSync('package-lock.json', 'utf8'));
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
if (purpose) lock.packages = packagesToRun(lock.packages, purpose);
for (const [path, entry] of Object.entries(lock.packages)) {
  // npm may run with an older Node than the program, and would then skip optional packages.
  delete entry.engines;
  if (path === '' || entry.resolved !== undefined) continue;
  const name = entry.name ?? path.split('node_modules/').pop();
  const [scope, short = scope] = name.split('/');
  const registry = settings[`${scope}:registry`] ?? settings.registry;
  entry.resolved = `${registry.replace(/\/$/, '')}/${name}/-/${short}-${entry.version}.tgz`;
}
writeFileSync(join(folder, 'package.json'), JSON.stringify(purpose ? manifestToRun(manifest, purpose) : manifest));
writeFileSync(join(folder, 'package-lock.json'), JSON.stringify(lock));
