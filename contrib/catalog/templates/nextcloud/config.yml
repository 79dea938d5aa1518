name: Nextcloud
description: File sharing, calendars and contacts, with PostgreSQL.
category: Productivity
