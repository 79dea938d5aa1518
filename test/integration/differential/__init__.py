"""The differential test against swarm mode; see README.md."""
