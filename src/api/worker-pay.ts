/** The pay of enlisted workers. Amounts are in the token's smallest unit. */

/** Pay goes by rows, so neither small tasks nor further identities earn more for the same work. */
export const ROWS_PER_PRICE = 1000;

/** A deposit is at least this many prices, and this many times the pay of any task. */
export const MIN_DEPOSIT_PRICES = 100n;

/** The pay of one accepted task, rounded down. */
export const payFor = (rows: number, price: bigint): bigint => (BigInt(rows) * price) / BigInt(ROWS_PER_PRICE);

/** The name of an enlisted worker. @param key that of its deposit */
export const enlistedName = (key: string): string => key.slice(0, 14);
