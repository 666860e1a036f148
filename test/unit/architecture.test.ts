import { homedir } from 'node:os';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { files, GROUPS, imports, importsOf, moduleFolderOf, moduleOf, read, root, sources, text } from './imports.ts';

/** The folders of src that are programs. They may import all groups. */
const programs = ['cli', 'client', 'embedded', 'operator', 'ui', 'validator', 'worker'];
/** The other folders of src, lowest first. A group imports only groups before it. */
const groups = ['lib', 'api', 'network', 'ml', 'market'];
/** The layers of src, lowest first. A module imports only modules of lower layers. */
const layers = [
  ['base'],
  ['api', 'codec', 'disk', 'metrics', 'simd', 'threads'],
  ['protocol'],
  ['chunks', 'data', 'graph', 'kube', 'membership', 'pipeline', 'trust'],
  ['audit', 'chain', 'joint', 'pretrained'],
  ['downloads', 'learning', 'overlay', 'settlement'],
  ['inference'],
  ['serving', 'user-protocol', 'worker'],
  ['client'],
  ['operator', 'validator', 'embedded', 'ui'],
  ['cli'],
] as const;
/** Folders of modules that have some: each may import those before it, and files beside them. */
const folders: Readonly<Record<string, readonly string[]>> = {
  kube: ['objects', 'client', 'cache', 'manager'],
  operator: [
    // What the controllers share.
    'reconcile',
    'metrics',
    'migrate',
    'objects',
    'queue',
    'watch',
    'reports',
    // The controllers of the core, and the rules for stopping validators that two of them apply.
    'shard',
    'model',
    'network',
    'disruption',
    'node',
    'reservation',
    'fleet',
    // The core as features see it, and the features.
    'context',
    'audit',
    'code',
    'config-maps',
    'kept-models',
    'privacy',
    'policies',
    'tokens',
    'jobs',
    'agreements',
    'chain',
    'joint',
    'workers',
    // The assembly.
    'start',
  ],
  client: [
    'pod',
    'cluster',
    'predict',
    'evaluate',
    'chat',
    'embed',
    'search',
    'pull',
    'upload',
    'code',
    'train',
    'user',
    'evidence',
    'results',
    'joint',
  ],
  pretrained: ['checkpoint', 'hub', 'encoder', 'decoder', 'lora', 'peft', 'stages'],
  learning: [
    'task',
    'model',
    'export',
    'runtime',
    'privacy',
    'head',
    'exchange',
    'audit',
    'rounds',
    'thread',
    'code',
    'runner',
  ],
  inference: ['layers', 'scheduler', 'grammar', 'runners', 'pretrained', 'vllm', 'engines', 'stages'],
  validator: [
    // The core.
    'volume',
    'context',
    'pretrained',
    'adapters',
    'replicas',
    'uploads',
    'learn',
    'versions',
    'history',
    'serving',
    'evaluation',
    'report',
    'http',
    // The features.
    'backup',
    'code',
    'estimate',
    'pipeline',
    'privacy',
    'users',
    'evidence',
    'receipts',
    'refusals',
    'joint',
    'workers',
    'settlement',
    'audit',
    'jobs',
    // The assembly.
    'start',
  ],
};
/** Modules that may import fewer modules than their layer allows, besides `base`. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  kube: [],
  protocol: ['codec'],
  chunks: ['codec', 'disk', 'protocol', 'threads'],
  graph: ['codec', 'disk', 'simd', 'threads'],
  trust: ['codec', 'disk', 'protocol'],
  embedded: ['api', 'disk'],
  audit: ['api', 'codec', 'membership', 'trust'],
  joint: ['api', 'codec', 'membership', 'protocol', 'trust'],
  // Programs outside of a cluster load it.
  'user-protocol': ['api', 'codec', 'data', 'learning', 'membership', 'protocol'],
};
/** The users' library computes reputation, but must not load signers and votes. */
const reputation = 'src/network/trust/reputation/reputation.ts';
/** The operator computes the spent epsilon, but must not load the rest of learning. */
const privacyBudget = 'src/ml/learning/privacy/budget.ts';
/** Worker threads compute with TensorFlow.js, which the users' library must not reach through learning's index.ts. */
const compute = 'src/ml/learning/compute.ts';
/** Entries besides a module's index.ts. The command line uses the first two to answer --help without loading the kinds. */
/** Each thread of an embedded pod loads it from the sources. */
const ownUser = 'src/lib/base/own-user.ts';
/** The thread that trains own code needs only the errors of these modules. */
const errors = ['src/ml/data/errors.ts', 'src/ml/pretrained/errors.ts'];
const otherEntries = [
  ...errors,
  ownUser,
  'src/api/pod-layout.ts',
  'src/api/listen-address.ts',
  'src/validator/code/simulation/index.ts',
  reputation,
  privacyBudget,
  compute,
];

const layerOf = (module: string): number =>
  layers.findIndex((modules) => (modules as readonly string[]).includes(module));

const between = imports.filter(({ from, to }) => to.startsWith('src/') && moduleOf(from) !== moduleOf(to));

describe('the groups of src', () => {
  const topFolderOf = (file: string): string => file.split('/')[1] ?? '';
  const rankOf = (file: string): number =>
    programs.includes(topFolderOf(file)) ? groups.length : groups.indexOf(topFolderOf(file));

  it('have only the known programs beside them', () => {
    const found = new Set(files.filter((file) => file.startsWith('src/')).map(topFolderOf));
    expect([...found].sort()).toEqual([...programs, ...groups].sort());
  });

  it('import only groups below them, and no program', () => {
    expect(between.filter(({ from, to }) => rankOf(to) > rankOf(from)).map(text)).toEqual([]);
  });

  it.each(GROUPS)('have a README.md in %s that names each of its modules', (group) => {
    const readme = read(`src/${group}/README.md`);
    const modules = new Set(sources.filter((file) => topFolderOf(file) === group).map(moduleOf));
    expect([...modules].filter((module) => !readme.includes(`\`${module}\``))).toEqual([]);
  });
});

describe('the architecture', () => {
  it('has no module that this test does not know', () => {
    expect([...new Set(sources.map(moduleOf))].filter((module) => layerOf(module) < 0)).toEqual([]);
  });

  it('lets a module import modules below it, and none beside or above it', () => {
    expect(between.filter(({ from, to }) => layerOf(moduleOf(to)) >= layerOf(moduleOf(from))).map(text)).toEqual([]);
  });

  it.each(Object.keys(folders))('lets a folder of %s import those before it only', (module) => {
    const order = folders[module] ?? [];
    const within = (file: string): readonly string[] => relative(moduleFolderOf(file), file).split('/');
    const place = (file: string): number => {
      const [folder = '', ...rest] = within(file);
      return rest.length === 0 ? -1 : order.indexOf(folder);
    };
    const inside = imports.filter(({ from, to }) => moduleOf(from) === module && moduleOf(to) === module);
    const folderOf = (file: string): string => file.split('/').slice(0, -1).join('/');
    expect(sources.filter((file) => moduleOf(file) === module && place(file) < 0 && within(file).length > 1)).toEqual(
      [],
    );
    const backwards = inside.filter(({ from, to }) => place(from) >= 0 && place(to) > place(from));
    expect(backwards.filter(({ from, to }) => folderOf(from) !== folderOf(to)).map(text)).toEqual([]);
  });

  it('lets the files beside the folders of the operator import no folder, but for its entry points', () => {
    const isBeside = (file: string): boolean => /^src\/operator\/(?!(index|operator)\.ts$)[^/]+$/.test(file);
    const isInFolder = (file: string): boolean => /^src\/operator\/[^/]+\//.test(file);
    expect(imports.filter(({ from, to }) => isBeside(from) && isInFolder(to)).map(text)).toEqual([]);
  });

  it.each(Object.entries(allowedImports))('lets %s import only base and %j', (module, allowed) => {
    const more = between.filter(
      ({ from, to }) => moduleOf(from) === module && !['base', ...allowed].includes(moduleOf(to)),
    );
    expect(more.map(text)).toEqual([]);
  });

  it("keeps signers, votes and the validators' modules out of the users' library", () => {
    const allowed = [
      'base',
      'api',
      'codec',
      'disk',
      'kube',
      'data',
      'learning',
      'membership',
      'overlay',
      'protocol',
      'user-protocol',
    ];
    const ofLibrary = between.filter(({ from, to }) => from.startsWith('src/client/user/') && to !== reputation);
    expect(ofLibrary.filter(({ to }) => !allowed.includes(moduleOf(to))).map(text)).toEqual([]);
  });

  it('lets the files beside the folders of the validator import no folder, but for index.ts', () => {
    const isBeside = (file: string): boolean => /^src\/validator\/(?!index\.ts$)[^/]+$/.test(file);
    const isInFolder = (file: string): boolean => /^src\/validator\/[^/]+\//.test(file);
    expect(imports.filter(({ from, to }) => isBeside(from) && isInFolder(to)).map(text)).toEqual([]);
  });

  it('lets one file of the validator take the charter from the overlay', () => {
    const takesCharter = /\.onCharter\(|\b#?overlay\??\.charter\b|\bcharter\b[^{}=;]*\} = [\w.#]*overlay;/;
    const takers = sources.filter((file) => moduleOf(file) === 'validator' && takesCharter.test(read(file)));
    expect(takers).toEqual(['src/validator/context/charter-feed.ts']);
  });

  it('has no import cycle, not even of types', () => {
    // Removes imports at the ends of chains, until only cycles are left.
    let left = imports;
    for (let count = Number.POSITIVE_INFINITY; left.length < count; ) {
      count = left.length;
      const [importers, imported] = [new Set(left.map(({ from }) => from)), new Set(left.map(({ to }) => to))];
      left = left.filter(({ from, to }) => importers.has(to) && imported.has(from));
    }
    expect(left.map(text)).toEqual([]);
  });

  it('keeps tensors and I/O out of the schedulers, which import only each other', () => {
    const schedulers = sources.filter((file) => file.startsWith('src/ml/inference/scheduler/'));
    expect(schedulers).not.toEqual([]);
    expect(schedulers.filter((file) => /\b(from|import) '(?!\.\/)/.test(read(file)))).toEqual([]);
  });

  it('reads and writes CBOR in one module', () => {
    const others = sources.filter(
      (file) => moduleOf(file) !== 'codec' && /['"](@ipld\/dag-cbor|cborg)\b/.test(read(file)),
    );
    expect(others).toEqual([]);
  });

  it('has each file of the built image that a test or a script names', () => {
    const built = /(?<!onnxruntime-node|client-node|ajv|@mermaid-js\/tiny)['"`/]dist\/([\w./-]+)\.js\b/g;
    const missing = files.flatMap((file) =>
      [...read(file).matchAll(built)]
        .map(([, name = '']) => `src/${name}.ts`)
        .filter((source) => !sources.includes(source))
        .map((source) => `${file} needs ${source}`),
    );
    expect(missing).toEqual([]);
  });

  it('keeps src free of what is around it', () => {
    expect(imports.filter(({ to }) => !to.startsWith('src/')).map(text)).toEqual([]);
  });

  it('enters a module by its index.ts, but for the client, of which a command loads only its part', () => {
    const climbed = between.filter(({ to }) => to !== `${moduleFolderOf(to)}/index.ts` && !otherEntries.includes(to));
    expect(climbed.filter(({ to }) => moduleOf(to) !== 'client').map(text)).toEqual([]);
  });

  it('says in the index.ts of each module what lives there', () => {
    const mute = [...new Set(sources.map(moduleFolderOf))].filter(
      (folder) => !/^(\/\/|\/\*\*)/.test(read(`${folder}/index.ts`)),
    );
    expect(mute).toEqual([]);
  });

  it('exports nothing by default', () => {
    const code = files.filter((file) => /^(src|test|bench)\/.*\.ts$/.test(file));
    expect(code.filter((file) => /^export (default\b|\{[^}]*\bas default\b)/m.test(read(file)))).toEqual([]);
  });

  it('replaces no module in unit tests, which share what is loaded: pass in what a test must replace', () => {
    expect(files.filter((file) => file.startsWith('test/unit/') && /\bvi\.(mock|doMock)\(/.test(read(file)))).toEqual(
      [],
    );
  });

  it('has no file named utils, helpers, common or misc', () => {
    expect(sources.filter((file) => /(^|\/)(utils?|helpers?|common|misc)(\/|\.ts$)/.test(file))).toEqual([]);
  });
});

describe('the texts', () => {
  const readable = files.filter(
    (file) =>
      !/(^|\/)(package-lock\.json|go\.sum)$|\.(gz|png|svg|ico|tar|zip)$/.test(file) &&
      file !== relative(root, fileURLToPath(import.meta.url)),
  );

  it('name no host of a package registry: which one is used is for the machine to say', () => {
    const hosts = [
      /registry\.npmjs\.|\bnpmjs\.com/,
      /\bpypi\.org|pythonhosted\.org/,
      /\b(proxy|sum)\.golang\.org/,
      /\bcrates\.io/,
    ];
    expect(readable.filter((file) => hosts.some((host) => host.test(read(file))))).toEqual([]);
  });

  it('name no path of the machine that they were written on', () => {
    const here = [root, `${homedir()}/`].filter((path) => path.length > 4);
    const someone = /(^|[\s"'`(=:])\/(home|Users)\/[a-z]/m;
    const telling = readable.filter((file) => {
      const content = read(file);
      return someone.test(content) || here.some((path) => content.includes(path));
    });
    expect(telling).toEqual([]);
  });
});

describe('the reader of imports', () => {
  it('sees static, dynamic and type imports and re-exports', () => {
    const code = `import { a } from './a.ts';\nimport type { B } from "../kube/index.ts";\nexport * from './c.ts';\nawait import('../../api/index.ts');\nimport './d.ts';\nimport fs from 'node:fs';`;
    expect(importsOf('src/cli/x/y.ts', code).map(({ to }) => to)).toEqual([
      'src/cli/x/a.ts',
      'src/cli/kube/index.ts',
      'src/cli/x/c.ts',
      'src/api/index.ts',
      'src/cli/x/d.ts',
    ]);
  });
});
