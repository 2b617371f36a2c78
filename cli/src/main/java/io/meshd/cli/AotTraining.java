package io.meshd.cli;

import io.meshd.cli.command.DockerClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Trains the AOT cache (JEP 514) with which meshctl starts quickly: the JVM caches the classes that
 * are loaded meanwhile. Runs each line of standard input as a command line, words separated by
 * spaces, and prints its exit code. Failed commands do not end the training.
 *
 * <p>The commands write to the same streams as outside of the training: for a single class that the
 * cache lacks, the JVM opens the JARs on the class path.
 */
final class AotTraining {
  private AotTraining() {}

  /** Stands in for Docker Compose, which the machine may lack, and prints a typical project. */
  private static final class SampleCompose extends DockerClient {
    private static final String PROJECT =
        """
          {"name": "sample", "networks": {"default": {"name": "sample_default"}},
           "volumes": {"data": {"name": "sample_data"}},
           "services": {
             "db": {"image": "db", "restart": "always", "networks": {"default": null},
               "deploy": {"placement": {"constraints": ["node.role==manager"]}},
               "healthcheck": {"test": ["CMD", "true"], "interval": "5s"},
               "volumes": [{"type": "volume", "source": "data", "target": "/data"}]},
             "web": {"image": "web", "restart": "always", "networks": {"default": null},
               "deploy": {"placement": {"constraints": ["node.role==manager"]}},
               "command": ["serve"], "environment": {"A": "B"},
               "ports": [{"target": 80, "published": "8090", "protocol": "tcp"}],
               "depends_on": {"db": {"condition": "service_healthy", "required": true}}}}}
          """;

    @Override
    public Output capture(List<String> line, @Nullable String input) {
      return super.capture(List.of("echo", line.contains("config") ? PROJECT : "dev"), input);
    }
  }

  public static void main(String[] ignored) throws IOException {
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      int code =
          Meshctl.runOnStandardOutput(
              InputStream.nullInputStream(), new SampleCompose(), List.of(line.split(" ")));
      System.out.println(line + ": " + code);
    }
  }
}
