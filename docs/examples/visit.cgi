#!/bin/sh
# The application of the stack in docs/manual/SERVICES.md. It counts its visits in redis.
count=$(printf 'INCR visits\r\nQUIT\r\n' | nc db 6379 | tr -cd 0-9)
[ -n "$count" ] || { printf 'Status: 503 No database\r\n\r\n'; exit; }
printf 'Content-Type: text/plain\r\n\r\nHello, visit %s\n' "$count"
