/** Entry point of the library `murmuration/user`: everything from `src/user`, and `connect`. */
export * from '../../user/index.ts';
export { type Connected, connect, type WithInvitation, type WithKubeconfig } from './connect.ts';
