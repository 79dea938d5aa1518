name: Registry
description: A private registry for container images.
category: Development
