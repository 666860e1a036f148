/**
 * The command line `murmur`. Each command reads its flags, calls `client` or another module and prints the result.
 * `program/` declares commands and flags, `commands/` runs them, `up/` creates clusters, `fleet/` reads custom resources,
 * `render/` formats output. May import every other module; no module imports this one.
 */
export { createProgram } from './program.ts';
export { run } from './run.ts';
