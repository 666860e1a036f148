"""A Flower app that learns a table of bigrams. The config `seed` decides all random numbers."""
