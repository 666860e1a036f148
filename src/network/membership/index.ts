// Who belongs to a network: identities, the authority, and the charter that it signs. It does not use the network.
// It imports base, api, codec and disk. Other modules import only this file.
export * from './addresses.ts';
export * from './after-loss.ts';
export * from './api-key.ts';
export * from './authority.ts';
export * from './chain-charter.ts';
export * from './charter.ts';
export * from './charter-keeper.ts';
export * from './charter-store.ts';
export * from './factors.ts';
export * from './identity.ts';
export * from './identity-rotation.ts';
export * from './identity-signature.ts';
export * from './mounted-terms.ts';
export * from './renewal.ts';
export * from './rollbacks.ts';
export * from './round-lies.ts';
export * from './schemas.ts';
export * from './signed-charter.ts';
export * from './voting.ts';
export * from './worker-invitation.ts';
