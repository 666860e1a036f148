/** The browser gets base/duration.ts in place of this module (see assets.ts), so export nothing else here. */
export { durationText } from '../../lib/base/index.ts';
