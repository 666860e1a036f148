import { type DestinationStream, type Logger, pino } from 'pino';
import { usageError } from '../../client/errors.ts';
import { releaseVersion } from '../../client/folders.ts';
import type { Io } from '../io.ts';

const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'];

/**
 * pino writes the fields of a logger and those of a message one after the other, also if they have the same name. Strict parsers,
 * such as that of Elasticsearch, refuse such a line. The last value stays, which is the one that other parsers take.
 */
const withEachKeyOnce = (line: string): string => `${JSON.stringify(JSON.parse(line, keepDigits))}\n`;

const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };

/** Amounts of tokens have more digits than a number can hold. */
const keepDigits = (_key: string, value: unknown, context?: { readonly source: string }): unknown =>
  typeof value === 'number' && context !== undefined ? rawJSON(context.source) : value;

/**
 * The logger of commands that run in pods: one JSON line per message. Level: debug with --debug, else $LOG_LEVEL, else info.
 * @param destination default: stdout
 */
export function podLogger(
  command: string,
  debug: boolean | undefined,
  io: Io,
  destination?: DestinationStream,
): Logger {
  const level = debug === true ? 'debug' : (io.env.LOG_LEVEL ?? 'info');
  if (!levels.includes(level)) {
    throw usageError(
      `LOG_LEVEL is "${level}", which is not a log level.`,
      `Set it to one of ${levels.join(', ')}, or unset it.`,
    );
  }
  const options = {
    level,
    base: { command, release: releaseVersion() },
    hooks: { streamWrite: withEachKeyOnce },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  };
  return destination === undefined ? pino(options) : pino(options, destination);
}
