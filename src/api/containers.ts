/** Fields of containers that several kinds have. */
import { z } from 'zod';
import { text } from './rules.ts';

export const imageName = text(
  /^[A-Za-z0-9][A-Za-z0-9._:/@-]*$/,
  512,
  'image must be an image reference such as "registry.example/murmuration:0.1.0", without spaces.',
);

/** A program and its arguments. */
export const command = z.array(z.string().max(4096)).min(1).max(64);
