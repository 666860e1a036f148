import type { Random } from '../../../lib/base/index.ts';

/** Characters for generated names, without vowels and ambiguous ones. */
const ALPHABET = 'bcdfghjklmnpqrstvwxz2456789';
const SUFFIX_LENGTH = 5;
const MAX_LENGTH = 63;

/** Generates a name with the prefix in `generateName`. */
export function generatedName(prefix: string, random: Random): string {
  const letter = (): string => ALPHABET[Math.floor(random() * ALPHABET.length)] ?? '';
  const suffix = Array.from({ length: SUFFIX_LENGTH }, letter).join('');
  return `${prefix.slice(0, MAX_LENGTH - SUFFIX_LENGTH)}${suffix}`;
}

/** Generates a version 4 UUID. It is not used as a secret. */
export function newUid(random: Random): string {
  const digit = (of: number, from = 0): string => Math.floor(random() * of + from).toString(16);
  const part = (length: number): string => Array.from({ length }, () => digit(16)).join('');
  return `${part(8)}-${part(4)}-4${part(3)}-${digit(4, 8)}${part(3)}-${part(12)}`;
}
