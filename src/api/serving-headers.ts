/** The header of a prediction's answer that has the number of texts that were cut. */
export const TRUNCATED_HEADER = 'murmuration-truncated';
