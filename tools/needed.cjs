// The packages that the program needs in a network without a chain. viem is left out: it has
// as many files as all others together, and would make `make up` slower.
const WITH_A_CHAIN = 'viem';
// The embedded cluster of a checkout bundles the sources with this development package.
const BUNDLER = 'rolldown';
// These packages are half of the work, and the fleet of `make up` loads none of them.
const LATER = /^(onnxruntime-node$|wasm-vips$|@aws-sdk\/|@kubernetes\/|@mlc-ai\/|@resvg\/|@fontsource\/)/;

/** The dependencies of each purpose of deps.sh. `first` and `later` together are `run`. */
const IS_FOR = {
  run: (name) => name !== WITH_A_CHAIN,
  first: (name) => name !== WITH_A_CHAIN && !LATER.test(name),
  later: (name) => LATER.test(name),
};

/** The path in a lockfile at which Node finds a package, starting at another one. */
function resolve(packages, from, name) {
  const path = `${from === '' ? '' : `${from}/`}node_modules/${name}`;
  if (path in packages) return path;
  if (from === '') return undefined;
  return resolve(packages, from.slice(0, Math.max(0, from.lastIndexOf('/node_modules/'))), name);
}

/** A package.json, or the root entry of its lockfile, with only those dependencies. */
function manifestToRun({ devDependencies, dependencies, optionalDependencies, ...rest }, purpose) {
  const chosen = (all = {}) => Object.fromEntries(Object.entries(all).filter(([name]) => IS_FOR[purpose](name)));
  return {
    ...rest,
    dependencies: chosen({ ...dependencies, [BUNDLER]: devDependencies?.[BUNDLER] }),
    optionalDependencies: chosen(optionalDependencies),
  };
}

/** The `packages` of a lockfile with only those packages. */
function packagesToRun(packages, purpose = 'run') {
  const needed = new Map([['', manifestToRun(packages[''], purpose)]]);
  for (const [path, { dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta }] of needed) {
    const peers = Object.keys(peerDependencies ?? {}).filter((name) => !peerDependenciesMeta?.[name]?.optional);
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
      const found = resolve(packages, path, name);
      if (found !== undefined) needed.set(found, packages[found]);
    }
  }
  return Object.fromEntries(needed);
}

module.exports = { manifestToRun, packagesToRun };
