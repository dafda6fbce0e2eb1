apiVersion: v2
name: toystore
description: A Toystore cluster, with TLS, scheduled backups and a ServiceMonitor
type: application
version: 0.10.0
