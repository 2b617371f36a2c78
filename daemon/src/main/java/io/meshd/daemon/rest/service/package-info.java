/**
 * The routes of services, tasks, secrets and configs. Checks and completes a service's spec before
 * it becomes a command. Knows no containers.
 */
@NullMarked
package io.meshd.daemon.rest.service;

import org.jspecify.annotations.NullMarked;
