name: Gitea
description: Git hosting with issues and pull requests.
category: Development
