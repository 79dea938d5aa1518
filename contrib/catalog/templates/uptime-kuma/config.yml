name: Uptime Kuma
description: Checks websites and services, and serves status pages.
category: Monitoring
