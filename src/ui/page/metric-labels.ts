/** In the browser, the server answers with the original in place of this file; see assets.ts. */
export { metricLabel } from '../../api/index.ts';
