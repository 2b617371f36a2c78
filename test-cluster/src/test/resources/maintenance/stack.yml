version: "3.8"
x-replicated: &replicated
  image: day
  stop_grace_period: 5s
  deploy:
    replicas: 3
    update_config: {order: start-first, parallelism: 0, monitor: 1s}
    restart_policy: {condition: on-failure, delay: 1s}
services:
  app: # slow to listen, and slow to stop
    <<: *replicated
    command: [sh, -c, 'trap "sleep 3; exit 0" TERM; sleep 5; httpd -h /etc; sleep 9999 & wait']
  haproxy:
    <<: *replicated
    command: haproxy -f /haproxy
    stop_signal: SIGUSR1
    configs: [haproxy]
    ports: ["8081:80"]
  nginx:
    <<: *replicated
    command: nginx -e stderr -c /nginx
    stop_signal: SIGQUIT
    configs: [nginx]
    ports: ["8082:80"]
  dns:
    image: day
    command: dnsmasq -d --no-resolv --address=/test/192.0.2.9
    ports: ["8053:53/udp"]
    deploy: {update_config: {order: start-first}}
  redis:
    image: day
    command:
      - sh
      - -c
      - |
        exec 9>/data/lock
        flock -n 9 || touch /data/second-writer
        trap 'sleep 6; kill $$server; wait; exit 0' TERM
        redis-server --dir /data --appendonly yes --protected-mode no & server=$$!
        wait
    volumes: ["data:/data"]
    ports: ["6379:6379"]
    deploy:
      placement: {constraints: [node.hostname == n2]}
      restart_policy: {condition: on-failure, delay: 1s}
configs:
  haproxy: {file: haproxy.cfg}
  nginx: {file: nginx.conf}
volumes:
  data:
