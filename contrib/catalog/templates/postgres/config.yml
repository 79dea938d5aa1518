name: PostgreSQL
description: A relational database.
category: Databases
