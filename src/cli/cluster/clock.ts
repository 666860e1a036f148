export { systemClock as clock } from '../../base/index.ts';
