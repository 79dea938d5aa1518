name: Valkey
description: A key-value store that is compatible with Redis.
category: Databases
