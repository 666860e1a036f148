/** Whether tests run in their full form, as in `make test-full`. CI runs the short form; CONTRIBUTING.md lists the differences. */
export const FULL = process.env.MURMURATION_FULL === '1';
