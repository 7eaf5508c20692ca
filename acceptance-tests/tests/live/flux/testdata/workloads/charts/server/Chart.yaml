apiVersion: v2
name: server
version: 1.0.0
description: What the charts of Vaultwarden and Mastodon have in common.
