name: whoami
description: A small web server that shows each request and the container that received it.
category: Development
