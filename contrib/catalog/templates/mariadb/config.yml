name: MariaDB
description: A relational database that is compatible with MySQL.
category: Databases
