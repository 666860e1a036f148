// What users and validators send to each other: the questions and answers, rows in their binary form, and the sealed boxes that
// carry them. The user's side is in src/client/user, and the validator's in src/validator/users.
export * from './errors.ts';
export * from './protocol.ts';
export * from './rows.ts';
export * from './seal.ts';
