import { z } from 'zod';
import { errorMessage } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { Checkpoint, Tokenizer } from '../checkpoint/index.ts';
import { limitedTemplate } from './limited-template.ts';

const SPECIAL_TOKENS = ['bos', 'eos', 'unk', 'sep', 'pad', 'cls', 'mask'].map((kind) => `${kind}_token`);
const specialToken = z.union([z.string(), z.object({ content: z.string() }).transform(({ content }) => content)]);
const withTemplate = z.object({
  chat_template: z.union([z.string(), z.array(z.object({ name: z.string(), template: z.string() }))]).nullish(),
});

/** The variables of a chat template that depend on the request, named as in transformers. */
export interface Conversation {
  readonly messages: readonly { readonly role: string; readonly content: string }[];
  readonly tools?: readonly object[];
  readonly enable_thinking?: boolean;
}

/** The texts of `bos_token`, `eos_token` and the like. */
export async function specialTokensOf(
  checkpoint: Checkpoint,
  { config }: Tokenizer,
): Promise<Readonly<Record<string, string>>> {
  const map = await checkpoint.json('special_tokens_map.json', z.looseObject({}));
  return Object.fromEntries(
    SPECIAL_TOKENS.flatMap((name) => {
      const { data } = specialToken.safeParse(config[name] ?? map?.[name]);
      return data === undefined ? [] : [[name, data]];
    }),
  );
}

/** The source of the chat template; undefined if the model has none. */
export async function chatTemplateOf(checkpoint: Checkpoint): Promise<string | undefined> {
  const configured = (await checkpoint.json('tokenizer_config.json', withTemplate))?.chat_template ?? undefined;
  return (
    (await checkpoint.text('chat_template.jinja')) ??
    (Array.isArray(configured) ? configured.find(({ name }) => name === 'default')?.template : configured)
  );
}

/**
 * Returns a function that writes a conversation as the model expects it, or throws BadInputError.
 * A model whose template is missing or broken can still complete texts.
 * @param isExact hides the date, so that the text is the same on every day
 */
export async function loadChatTemplate(
  source: string | undefined,
  specialTokens: Readonly<Record<string, string>>,
  isExact = false,
): Promise<(conversation: Conversation, addGenerationPrompt: boolean) => string> {
  const render = source === undefined ? undefined : await limitedTemplate(source, undefined, !isExact);
  const hint = isExact && source?.includes('strftime_now') ? ' With exact arithmetic it cannot read the date.' : '';
  return (conversation, addGenerationPrompt) => {
    if (render === undefined)
      throw new BadInputError('This model has no chat template. Use plain text, or a model that is tuned for chat.', {
        code: 'no_chat_template',
      });
    try {
      return render({ ...specialTokens, ...conversation, add_generation_prompt: addGenerationPrompt });
    } catch (error) {
      throw new BadInputError(
        `The chat template of the model failed (${errorMessage(error).slice(0, 200)}).${hint} Change the messages, or use plain text.`,
        { cause: error },
      );
    }
  };
}
