package io.meshd.testcluster.matrix;

/** What a fault can do to users. Each is a violation, unless the row says why it must happen. */
enum Effect {
  /** Traffic fails that does not involve the sick node. No row can accept this. */
  HEALTHY_TRAFFIC_FAILS,
  /** New requests to the sick node's port, VIP or DNS time out, or its health check is not 200. */
  OWN_CLIENTS_WAIT,
  /** Such requests are refused, reset or get a wrong response. */
  OWN_CLIENTS_FAIL,
  /** The sick node's {@code tasks.NAME} has no address, or that of a task that refuses. */
  OWN_TASK_NAMES_FAIL,
  /** The sick node's port fails while its {@code /healthz/SERVICE} is 200. */
  HEALTH_CHECK_MISLEADS,
  /** New connections fail to a service that has one of its tasks on the sick node. */
  SHARED_SERVICE_FAILS,
  /** Open connections through or to the sick node stall. */
  CONNECTIONS_WAIT,
  /** Such connections are reset or closed. */
  CONNECTIONS_END,
  /** New connections to a floating address fail. */
  FLOATING_ADDRESS_FAILS,
  /** The sick node's tasks are replaced. */
  TASKS_REPLACED
}
