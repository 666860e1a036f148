// With `node --import`, this keeps the sources without their types in the file STRIPPED_SOURCES, or reads them from it if it exists.
// Removing the types would take a third of the time under emulation.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { registerHooks, stripTypeScriptTypes } from 'node:module';

const file = process.env.STRIPPED_SOURCES;
const isKept = existsSync(file);
const sources = isKept ? JSON.parse(readFileSync(file, 'utf8')) : {};

registerHooks({
  load(url, context, next) {
    if (!url.endsWith('.ts')) return next(url, context);
    sources[url] ??= stripTypeScriptTypes(readFileSync(new URL(url), 'utf8'));
    return { format: 'module', source: sources[url], shortCircuit: true };
  },
});
if (!isKept) process.on('exit', () => writeFileSync(file, JSON.stringify(sources)));
