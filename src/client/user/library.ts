/**
 * Entry point of the library `murmuration/user`: everything from `src/user`, and `connect`. It is in this folder
 * because `connect` shares its code with `murmur user join`.
 */
export * from '../../user/index.ts';
export { type Connected, connect, type WithInvitation, type WithKubeconfig } from './connect.ts';
