package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.base.Throwables;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.tasks.runtime.PayloadFolders.PayloadFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Turns the secrets and configs of a service's spec into files. */
class TaskPayloadsTest {
  private final TestCluster cluster = TestCluster.of(1);

  private void payload(PayloadKind kind, String name, @Nullable String template, String text) {
    payload(kind, name, template, text.getBytes(StandardCharsets.UTF_8));
  }

  private void payload(PayloadKind kind, String name, @Nullable String template, byte[] content) {
    cluster.done(
        new Command.CreatePayload(
            TestCluster.AT,
            name,
            kind,
            name,
            Map.of(),
            template,
            1,
            PayloadPart.split(content).getFirst()));
  }

  private List<PayloadFile> files(String secrets, String configs) throws IOException {
    return files(
        """
        {"Name": "web", "TaskTemplate": {"Runtime": "process", "ContainerSpec": {
          "Command": ["a"], "Env": ["COLOUR=red"], "Secrets": [%s], "Configs": [%s]}}}
        """
            .formatted(secrets, configs));
  }

  private List<PayloadFile> files(String spec) throws IOException {
    cluster.done(
        new Command.CreateService(
            TestCluster.AT, "s", Json.MAPPER.readValue(spec, Services.ServiceSpec.class)));
    cluster.done(
        new Command.CreateTasks(
            TestCluster.AT,
            "s",
            List.of(new Command.NewTask("t", 1, "n1", TaskState.RUNNING, null))));
    return new TaskPayloads(cluster::state).of("t");
  }

  private static String text(PayloadFile file) {
    return new String(file.content().get(), StandardCharsets.UTF_8);
  }

  @Test
  void usesDockersTargetsOwnersAndTemplates() throws IOException {
    payload(PayloadKind.SECRET, "key", null, "word");
    payload(
        PayloadKind.CONFIG,
        "conf",
        "golang",
        "{{.Service.Name}} {{env \"COLOUR\"}}{{env \"NONE\"}} {{secret \"k\"}}");
    List<PayloadFile> files =
        files(
            "{\"File\":{\"Name\":\"k\",\"UID\":\"33\",\"GID\":\"34\",\"Mode\":256},\"SecretID\":\"key\",\"SecretName\":\"key\"}",
            "{\"File\":{\"Name\":\"conf\"},\"ConfigID\":\"conf\",\"ConfigName\":\"conf\"}");
    PayloadFile key = files.getFirst();
    assertEquals(
        List.of(Path.of("/run/secrets/k"), 33, 34, 0400, "word"),
        List.of(key.target(), key.uid(), key.gid(), key.mode(), text(key)));
    PayloadFile conf = files.getLast();
    assertEquals(
        List.of(Path.of("/conf"), 0, 0, 0444, "web red word"),
        List.of(conf.target(), conf.uid(), conf.gid(), conf.mode(), text(conf)));
  }

  /** An editor may have saved the template as Latin-1. */
  @Test
  void templateKeepsBytesThatAreNoUtf8() throws IOException {
    byte[] latin1 = "gr\u00fcn {{.Service.Name}}".getBytes(StandardCharsets.ISO_8859_1);
    payload(PayloadKind.CONFIG, "conf", "golang", latin1);
    PayloadFile conf =
        files("", "{\"File\":{\"Name\":\"conf\"},\"ConfigID\":\"conf\",\"ConfigName\":\"conf\"}")
            .getFirst();
    assertEquals("gr\u00fcn web", new String(conf.content().get(), StandardCharsets.ISO_8859_1));
  }

  @Test
  void variableIsUtf8AlsoInALatin1Template() throws IOException {
    payload(
        PayloadKind.CONFIG,
        "conf",
        "golang",
        "\u00fc{{env \"A\"}}".getBytes(StandardCharsets.ISO_8859_1));
    PayloadFile conf =
        files(
                """
                {"Name": "web", "TaskTemplate": {"Runtime": "process", "ContainerSpec": {
                  "Command": ["a"], "Env": ["A=\u00fc"],
                  "Configs": [{"File": {"Name": "c"}, "ConfigID": "conf", "ConfigName": "conf"}]}}}
                """)
            .getFirst();
    assertEquals("fc" + "c3bc", HexFormat.of().formatHex(conf.content().get()));
  }

  /** Returns the result of a config's template that can read the secret "k". */
  private byte[] expand(byte[] template, byte[] secret) throws IOException {
    payload(PayloadKind.SECRET, "key", null, secret);
    payload(PayloadKind.CONFIG, "conf", "golang", template);
    return files(
            "{\"File\":{\"Name\":\"k\"},\"SecretID\":\"key\",\"SecretName\":\"key\"}",
            "{\"File\":{\"Name\":\"conf\"},\"ConfigID\":\"conf\",\"ConfigName\":\"conf\"}")
        .getLast()
        .content()
        .get();
  }

  /** The template begins with nothing, with UTF-8, with Latin-1, or with half a character. */
  @ParameterizedTest
  @ValueSource(strings = {"", "c3bc", "fc", "f09f"})
  void templatePassesSecretsBytesUnchanged(String start) throws IOException {
    HexFormat hex = HexFormat.of();
    byte[] random = new byte[20_000];
    new Random(1).nextBytes(random);
    String secret = "70fc77" + "eda680" + "f1b08080" + hex.formatHex(random) + "e282";
    String call = hex.formatHex("{{secret \"k\"}}".getBytes(StandardCharsets.UTF_8));
    assertEquals(
        start + secret, hex.formatHex(expand(hex.parseHex(start + call), hex.parseHex(secret))));
  }

  @Test
  void stringLiteralKeepsItsBytes() throws IOException {
    byte[] template = "{{\"\u00fc\\t\u00fc\"}}".getBytes(StandardCharsets.ISO_8859_1);
    assertEquals("fc09fc", HexFormat.of().formatHex(expand(template, new byte[1])));
  }

  @Test
  void functionsSeeSecretsBytes() throws IOException {
    String template = "{{secret \"k\" | printf \"%x\"}} {{secret \"k\" | urlquery}}";
    byte[] result =
        expand(template.getBytes(StandardCharsets.UTF_8), HexFormat.of().parseHex("70fc77"));
    assertEquals("70fc77 p%FCw", new String(result, StandardCharsets.UTF_8));
  }

  /** Released versions count UTF-16 units, and write half a character as a question mark. */
  @Test
  void validUtf8KeepsItsResults() throws IOException {
    String template = "{{$k := secret \"k\"}}{{len $k}} {{slice $k 0 2}} {{slice $k 2}}";
    byte[] result =
        expand(template.getBytes(StandardCharsets.UTF_8), HexFormat.of().parseHex("c3bcf09f92a9"));
    assertEquals("3 \u00fc? ?", new String(result, StandardCharsets.UTF_8));
  }

  @Test
  void errorDoesNotRevealSecret() {
    payload(PayloadKind.SECRET, "key", "golang", "{{hunter2}}");
    IOException error =
        assertThrows(
            IOException.class,
            () ->
                files(
                    "{\"File\":{\"Name\":\"k\"},\"SecretID\":\"key\",\"SecretName\":\"key\"}", ""));
    assertEquals("expanding line 1 of secret key failed", error.getMessage());
    assertFalse(Throwables.getStackTraceAsString(error).contains("hunter2"));
  }
}
