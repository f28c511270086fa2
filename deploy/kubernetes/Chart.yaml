apiVersion: v2
name: tertulia
description: A sharded message cluster for mobile chat
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.28.0-0"
