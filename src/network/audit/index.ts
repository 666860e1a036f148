// Audits of training: claims, signed commitments to them, and the credit that follows from what auditors have found.
// It imports base, api, codec, membership and trust, and uses neither network nor disk. Other modules import only this file.
export * from './accusation.ts';
export * from './claim.ts';
export * from './commitment.ts';
export * from './credit.ts';
export * from './draw.ts';
export * from './findings.ts';
export * from './receipt.ts';
export * from './suspicion.ts';
