package io.meshd.cli.stack.compose;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The flags of a deploy.
 *
 * @param services those to deploy, with their dependencies; empty for all
 * @param resolveImage always, changed or never; null to follow each service's {@code pull_policy}
 */
public record ComposeOptions(
    String stack,
    List<String> services,
    List<String> files,
    List<String> envFiles,
    List<String> profiles,
    @Nullable String resolveImage,
    boolean withRegistryAuth,
    boolean convert,
    boolean acceptData,
    boolean acceptBindSources,
    boolean prune) {
  ComposeOptions withServices(List<String> others) {
    return new ComposeOptions(
        stack,
        others,
        files,
        envFiles,
        profiles,
        resolveImage,
        withRegistryAuth,
        convert,
        acceptData,
        acceptBindSources,
        prune);
  }
}
