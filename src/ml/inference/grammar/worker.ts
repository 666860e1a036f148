/** The worker of a grammar: compiles it with XGrammar, and computes masks. grammar-thread.ts starts it; nothing imports it. */

import { createRequire } from 'node:module';
import { workerData } from 'node:worker_threads';
import type * as XGrammar from '@mlc-ai/web-xgrammar';
import { oneAtATime } from '../../../lib/base/index.ts';
import { serve } from '../../../lib/threads/index.ts';
import { grammarOf } from './ebnf/answer.ts';
import type { Command, Vocabulary } from './protocol.ts';

const MAX_MEMORY_BYTES = 128 * 2 ** 20;
/** Applications alternate between a few schemas. */
const MAX_KEPT = 8;
const PAGE_BYTES = 2 ** 16;

limitMemory();
const xgrammar = await loadXGrammar();
const compiler = await compilerOf(workerData as Vocabulary);
const matchers = new Map<number, XGrammar.GrammarMatcher>();
/** By spec, the least recently used first. */
const kept = new Map<string, XGrammar.CompiledGrammar>();
let grammar: XGrammar.CompiledGrammar | undefined;
const inOrder = oneAtATime();
serve((command: Command) => inOrder(() => handle(command)));

async function handle(command: Command): Promise<Int32Array | string | undefined> {
  if (command.kind === 'write') return grammarOf(JSON.parse(command.spec), 'codePoints');
  if (command.kind === 'mask') return maskOf(command.matcher, command.token);
  if (command.kind === 'compile') grammar = await compiled(command.spec);
  else {
    matchers.get(command.matcher)?.dispose();
    matchers.delete(command.matcher);
  }
  return undefined;
}

async function compiled(spec: string): Promise<XGrammar.CompiledGrammar> {
  const found = kept.get(spec) ?? (await compiler.compileGrammar(grammarOf(JSON.parse(spec))));
  kept.delete(spec);
  kept.set(spec, found);
  for (const [key, old] of [...kept].slice(0, -MAX_KEPT)) {
    old.dispose();
    kept.delete(key);
  }
  return found;
}

async function maskOf(id: number, token: number | undefined): Promise<Int32Array> {
  if (grammar === undefined) throw new TypeError('no grammar was compiled');
  const matcher = matchers.get(id) ?? (await xgrammar.GrammarMatcher.createGrammarMatcher(grammar));
  matchers.set(id, matcher);
  if (token !== undefined && !matcher.acceptToken(token)) throw new TypeError(`the token ${token} was not allowed`);
  return matcher.getNextTokenBitmask();
}

async function compilerOf({ bytes, ends, endTokens }: Vocabulary): Promise<XGrammar.GrammarCompiler> {
  const all = Buffer.from(bytes, 'latin1');
  // The binding takes bytes for a string, and passes them on unchanged.
  const tokens = Array.from(ends, (end, token) => all.subarray(ends[token - 1] ?? 0, end)) as unknown as string[];
  const info = await xgrammar.TokenizerInfo.createTokenizerInfo(tokens, 'raw', false, tokens.length, [...endTokens]);
  return xgrammar.GrammarCompiler.createGrammarCompiler(info, false);
}

/** Its bundle is UMD in a package of ES modules. It needs the globals of CommonJS, and exports to a global. */
async function loadXGrammar(): Promise<typeof XGrammar> {
  Object.assign(globalThis, { require: createRequire(import.meta.url), __filename: import.meta.filename });
  await import('@mlc-ai/web-xgrammar');
  return Reflect.get(globalThis, 'xgrammar');
}

/** The limits of a worker do not cover WebAssembly, and XGrammar would take up to 2 GiB. This changes only this thread. */
function limitMemory(): void {
  const { prototype } = WebAssembly.Memory;
  const { grow } = prototype;
  prototype.grow = function (this: WebAssembly.Memory, pages: number): number {
    if (this.buffer.byteLength + pages * PAGE_BYTES > MAX_MEMORY_BYTES) throw new RangeError('out of memory');
    return grow.call(this, pages);
  };
}
