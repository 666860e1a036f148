import { z } from 'zod';
import { integer, withRules } from '../rules.ts';

/** Limits for the rows that users send to validators. */
export const users = withRules(
  z.object({
    retainSeconds: integer(1, 31_536_000)
      .default(86_400)
      .describe(
        "Seconds until a validator deletes a user's rows. It also deletes them when the user's membership ends.",
      ),
    maxRows: integer(1, 1_000_000)
      .default(10_000)
      .describe('Maximum number of rows that a validator keeps for all users together.'),
    maxRowsPerUser: integer(1, 1_000_000)
      .default(1000)
      .describe('Maximum number of rows that a validator keeps for one user.'),
  }),
  [
    {
      cel: 'self.maxRowsPerUser <= self.maxRows',
      says: 'data.users.maxRowsPerUser must not be more than data.users.maxRows: lower it, or raise maxRows.',
      at: '.maxRowsPerUser',
    },
  ],
);
export type ModelUsers = z.output<typeof users>;
