name: Vaultwarden
description: A password manager for Bitwarden's clients.
category: Security
