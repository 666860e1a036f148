// Compiles the contracts into src/market/chain/compiled. With --check it writes nothing, and fails if those files differ.
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { writeOrCheck } from './generated-file.ts';

/** The limits of EIP-170 and EIP-3860, in bytes. The second leaves room for the arguments of a constructor. */
const MAX_CODE_BYTES = 24_576;
const MAX_CREATION_BYTES = 40_000;
/** Governance creates Rules and Timelock, so they need no bytecode of their own. */
const DEPLOYED = ['Governance', 'Stakes', 'Jobs', 'Storage', 'Workers', 'TestToken'];
const NAMES = [...DEPLOYED, 'Rules', 'Timelock'];

interface Compiled {
  readonly abi: readonly unknown[];
  readonly evm?: Readonly<Record<'bytecode' | 'deployedBytecode', { readonly object: string }>>;
}
interface Output {
  readonly errors?: readonly { severity: string; formattedMessage: string; sourceLocation?: { file: string } }[];
  readonly contracts?: Readonly<Record<string, Readonly<Record<string, Compiled>>>>;
}
interface Solc {
  compile(input: string, callbacks: { import(path: string): { contents: string } }): string;
}

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');

const outputsOf = (name: string) =>
  DEPLOYED.includes(name) ? ['abi', 'evm.bytecode.object', 'evm.deployedBytecode.object'] : ['abi'];

function compile(files: readonly string[], outputSelection: object): Output {
  const input = {
    language: 'Solidity',
    sources: Object.fromEntries(files.map((file) => [file, { content: read(file) }])),
    settings: {
      evmVersion: 'cancun',
      optimizer: { enabled: true, runs: 200 },
      // Without metadata, the bytecode does not depend on comments.
      metadata: { appendCBOR: false },
      outputSelection,
    },
  };
  const solc: Solc = createRequire(import.meta.url)('solc');
  return JSON.parse(
    solc.compile(JSON.stringify(input), { import: (path) => ({ contents: read(`node_modules/${path}`) }) }),
  );
}

function moduleOf(name: string, { abi, evm }: Compiled): string {
  const lines = [
    `// Generated from contracts/src/${name}.sol by \`tools/contracts.sh generate\`. Do not edit.`,
    `export const ${name.toLowerCase()}Abi = [`,
    ...abi.map((entry) => `  ${JSON.stringify(entry, (key, value) => (key === 'internalType' ? undefined : value))},`),
    '] as const;',
  ];
  if (evm !== undefined) {
    const [code, creation] = [evm.deployedBytecode.object.length / 2, evm.bytecode.object.length / 2];
    if (code > MAX_CODE_BYTES || creation > MAX_CREATION_BYTES)
      throw new Error(`${name} is too large for a chain: ${code} bytes, and ${creation} to create it. Split it.`);
    lines.push(`export const ${name.toLowerCase()}Bytecode: \`0x\${string}\` = '0x${evm.bytecode.object}';`);
  }
  return `${lines.join('\n')}\n`;
}

const { errors = [], contracts } = compile(
  readdirSync(new URL('../src', import.meta.url)).map((name) => `src/${name}`),
  Object.fromEntries(NAMES.map((name) => [`src/${name}.sol`, { [name]: outputsOf(name) }])),
);
// Warnings about our own files count as errors.
const problems = errors.filter((it) => it.severity === 'error' || it.sourceLocation?.file.startsWith('src/'));
if (problems.length > 0) throw new Error(problems.map((it) => it.formattedMessage).join('\n'));
for (const name of NAMES) {
  const compiled = contracts?.[`src/${name}.sol`]?.[name];
  if (compiled === undefined) throw new Error(`contracts/src/${name}.sol has no contract ${name}`);
  writeOrCheck(`src/market/chain/compiled/${name.toLowerCase()}.ts`, moduleOf(name, compiled));
}

// The tests of the client also use the token that misbehaves.
const ODD = 'test/support/Token.sol';
const odd = compile([ODD], { [ODD]: { Token: ['evm.deployedBytecode.object'] } }).contracts?.[ODD]?.Token?.evm;
if (odd === undefined) throw new Error(`contracts/${ODD} does not compile`);
writeOrCheck('test/unit/market/chain/odd-token.hex', `0x${odd.deployedBytecode.object}\n`);
