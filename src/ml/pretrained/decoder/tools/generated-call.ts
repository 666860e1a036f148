import { isRecord } from '../../../../lib/base/index.ts';
import { BadInputError } from '../../../data/index.ts';
import type { ToolCall, ToolDefinition } from '../types.ts';
import { argumentsOf } from './conversation.ts';

const MAX_DEPTH = 64;

/**
 * A call as the grammar of serving lets a model write it: on one line, and with the properties in the order of their schema.
 * @throws BadInputError
 */
export function asGenerated(call: ToolCall, tools: readonly ToolDefinition[] = []): ToolCall {
  const schema = tools.find(({ name }) => name === call.name)?.parameters;
  return { ...call, arguments: jsonOf(argumentsOf(call), schema, 0) };
}

const STRING_OR_SEPARATOR = /("[^"\\]*(?:\\.[^"\\]*)*"?)|([,:])|\s+/gs;

/** Clients send an earlier call back with other white space. This restores that of `asGenerated`, and leaves all values as they are. */
export function withUsualSpaces(call: ToolCall): ToolCall {
  if (!call.arguments.startsWith('{')) return call;
  const spaced = call.arguments.replace(
    STRING_OR_SEPARATOR,
    (_, text?: string, separator?: string) => text ?? (separator === undefined ? '' : `${separator} `),
  );
  return { ...call, arguments: spaced };
}

/** It has a space after commas and colons, as `tojson` of templates has. */
function jsonOf(value: unknown, schema: unknown, depth: number): string {
  if (depth > MAX_DEPTH)
    throw new BadInputError(
      `The arguments of a tool call are nested more than ${MAX_DEPTH} levels deep. Flatten them.`,
    );
  if (Number.isInteger(value) && !Number.isSafeInteger(value))
    throw new BadInputError(
      'A tool call has a number above 2^53, whose last digits would be lost. Write it as a text.',
    );
  const { items, properties } = isRecord(schema) ? schema : {};
  if (Array.isArray(value)) return `[${value.map((item) => jsonOf(item, items, depth + 1)).join(', ')}]`;
  if (!isRecord(value)) return JSON.stringify(value);
  const listed = isRecord(properties) ? properties : {};
  const names = new Set([...Object.keys(listed).filter((name) => Object.hasOwn(value, name)), ...Object.keys(value)]);
  const members = [...names].map((name) => `${JSON.stringify(name)}: ${jsonOf(value[name], listed[name], depth + 1)}`);
  return `{${members.join(', ')}}`;
}
