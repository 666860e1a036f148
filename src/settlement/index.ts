// The statement of a period (docs/market/statements.md): what it says, and how validators check it and agree on it.
// It uses neither clock nor disk, and the network is passed in. Other modules import this file only.

export * from './fetch-statements.ts';
export * from './statement-schemas.ts';
