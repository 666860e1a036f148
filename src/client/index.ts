// What a program outside of a cluster does with a network: connect (`cluster/`, `pod/`), ask (`predict/`, `chat/`, `embed/`, `search/`),
// `pull/` and verify versions, join as a `user/`, and check `evidence/` and the `results/` of jobs. It prints nothing and has no exit codes.
// Its files are imported one by one, so that a command loads only what it runs; see docs/adr/0055-client.md.
export {};
