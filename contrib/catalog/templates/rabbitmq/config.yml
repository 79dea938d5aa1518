name: RabbitMQ
description: A message broker with a management UI.
category: Messaging
