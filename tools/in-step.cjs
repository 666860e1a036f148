// in-step.cjs [run]: exit code 0 if node_modules has exactly the packages in
// package-lock.json, or with `run` at least those of needed.cjs. The
// installed packages are listed in node_modules/.package-lock.json.
const { readFileSync } = require('node:fs');
const { packagesToRun } = require('./needed.cjs');

const read = (path) => JSON.parse(readFileSync(path, 'utf8')).packages;
const toRun = process.argv[2] === 'run';
try {
  const wanted = read('package-lock.json');
  const installed = read('node_modules/.package-lock.json');
  for (const [path, entry] of Object.entries(toRun ? packagesToRun(wanted) : wanted)) {
    if (path === '') continue;
    const there = installed[path];
    if (there === undefined ? entry.optional !== true : there.version !== entry.version) process.exit(1);
  }
  const surplus = Object.keys(installed).filter((path) => !(path in wanted) && installed[path].optional !== true);
  process.exit(surplus.length === 0 || toRun ? 0 : 1);
} catch {
  process.exit(1);
}
