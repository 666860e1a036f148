"""A Flower app whose nodes have different digits. The config `seed` decides all random numbers."""
