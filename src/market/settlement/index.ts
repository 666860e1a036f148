// The statement of a period (docs/market/statements.md): the ledger of work, drafts and their checks, and how voters agree on one.
// It uses neither clock nor disk, and the network is passed in. Other modules import this file only.

export * from './board.ts';
export * from './certificate.ts';
export * from './check.ts';
export { awaitsResult, needsOldRows } from './deferred-pay.ts';
export { draftOf, isNeeded } from './draft.ts';
export * from './electorate.ts';
export type { Draft, Facts } from './facts.ts';
export * from './fetch-statements.ts';
export { triesForgers } from './forgers.ts';
export * from './ledger.ts';
export * from './messages.ts';
export * from './next-step.ts';
export { ownPart } from './own-part.ts';
export * from './periods.ts';
export { quote, WORK_UNITS } from './price.ts';
export { rulesOf } from './rules.ts';
export { SURPLUS } from './shares.ts';
export { NEWEST_RULES, type PayRules, type Row, type Sheet } from './sheet.ts';
export { decodeCertified, encodeCertified, MAX_STATEMENT_BYTES } from './statement-schemas.ts';
