import fc from 'fast-check';

/** Property tests try the same cases in each run, so that only a change can make them fail. */
fc.configureGlobal({ seed: 1 });
