/** The fields that make the Model of `digits` one that trains the adapter of a language model. */
export const ADAPTER = {
  task: 'generation',
  architecture: { pretrained: { hub: 'example/tiny', lora: { rank: 8 } } },
  data: { source: { configMap: { name: 'chats', key: 'chats.jsonl' } } },
} as const;
