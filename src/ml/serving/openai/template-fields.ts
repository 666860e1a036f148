/** The parameters of a chat that go to its template. All but `reasoning_effort` have the names of vLLM. */
import { z } from 'zod';
import type { CompletionRequest } from '../../inference/index.ts';
import { jsonObject } from './chat-fields.ts';
import { ParameterError } from './requests.ts';

/** These come from other parameters, or from the tokenizer. */
const RESERVED = /^(messages|tools|add_generation_prompt|continue_final_message|\w{3,4}_token)$/;

export const effort = z.enum(['none', 'minimal', 'low', 'medium', 'high', 'xhigh', 'max']);

export const templateFields = z.object({
  reasoning_effort: effort.optional(),
  chat_template_kwargs: jsonObject('Expected an object').optional(),
  add_generation_prompt: z.boolean().optional(),
  continue_final_message: z.boolean().optional(),
});

export const effortVariables = (level: z.output<typeof effort>) => ({
  reasoning_effort: level,
  enable_thinking: level !== 'none' && level !== 'minimal',
});

/** Undefined if none of them is given. @throws ParameterError */
export function templateSettingsOf(given: z.output<typeof templateFields>): CompletionRequest['template'] {
  const { reasoning_effort: level, chat_template_kwargs: variables, continue_final_message: continues } = given;
  if ((level ?? variables ?? continues ?? given.add_generation_prompt) === undefined) return undefined;
  const { add_generation_prompt: addGenerationPrompt = continues !== true } = given;
  if (continues === true && addGenerationPrompt)
    throw new ParameterError(
      'add_generation_prompt',
      'A continued message begins no new one. Remove "add_generation_prompt".',
    );
  const reserved = Object.keys(variables ?? {}).find((name) => RESERVED.test(name));
  if (reserved !== undefined)
    throw new ParameterError('chat_template_kwargs', `"chat_template_kwargs" cannot set "${reserved}". Remove it.`);
  // The text "false" would switch thinking on.
  if (typeof (variables?.enable_thinking ?? false) !== 'boolean')
    throw new ParameterError('chat_template_kwargs', '"enable_thinking" must be true or false, without quotes.');
  const ofEffort = level && effortVariables(level);
  return {
    addGenerationPrompt,
    continues,
    variables: { ...ofEffort, ...variables },
    needsThinking: ofEffort?.enable_thinking === true,
  };
}
