/** Reads whole tokens, such as "12.5", as an amount in the smallest unit. @throws RangeError if that would round */
export function parseAmount(text: string, decimals: number): bigint {
  const [, whole, digits = ''] = /^(\d{1,78})(?:\.(\d{1,255}))?$/.exec(text) ?? [];
  if (whole === undefined)
    throw new RangeError(`${JSON.stringify(text.slice(0, 40))} is not an amount; write a number such as 12.5`);
  const fraction = digits.replace(/0+$/, '');
  if (fraction.length > decimals)
    throw new RangeError(`${text} has too many decimal places; the token has ${decimals}`);
  return BigInt(whole + fraction.padEnd(decimals, '0'));
}

/** Writes an amount as whole tokens, without rounding. */
export function formatAmount(amount: bigint, decimals: number): string {
  if (amount < 0n) return `-${formatAmount(-amount, decimals)}`;
  const digits = amount.toString().padStart(decimals + 1, '0');
  const point = digits.length - decimals;
  const fraction = digits.slice(point).replace(/0+$/, '');
  return digits.slice(0, point) + (fraction === '' ? '' : `.${fraction}`);
}
