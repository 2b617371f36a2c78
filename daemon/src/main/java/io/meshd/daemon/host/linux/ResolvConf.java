package io.meshd.daemon.host.linux;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The content of a resolv.conf (resolv.conf(5)), in its order. */
public record ResolvConf(List<String> nameservers, List<String> search, List<String> options) {
  public static final Path HOST = Path.of("/etc/resolv.conf");

  /** Has the real servers while {@link #HOST} names systemd-resolved. */
  private static final Path RESOLVED = Path.of("/run/systemd/resolve/resolv.conf");

  private static final Pattern SPACE = Pattern.compile("[ \\t]+");
  private static final int LARGEST = 1 << 16;

  /** Reads a file; a missing one has no entries. */
  public static ResolvConf read(Path file) throws IOException {
    return parse(readText(file));
  }

  /** The servers that get a task's external queries: those of its spec, or else the host's. */
  public static List<String> upstreams(List<String> chosen) throws IOException {
    return chosen.isEmpty()
        ? Stream.concat(read(HOST).nameservers.stream(), read(RESOLVED).nameservers.stream())
            .toList()
        : chosen;
  }

  /** The file's text, for {@link #parse}; empty for a missing file. */
  public static String readText(Path file) throws IOException {
    try (var in = Files.newInputStream(file)) {
      return new String(in.readNBytes(LARGEST), StandardCharsets.ISO_8859_1);
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  public static ResolvConf parse(String text) {
    List<String> nameservers = new ArrayList<>();
    List<String> search = new ArrayList<>();
    List<String> options = new ArrayList<>();
    for (String line : text.lines().toList()) {
      List<String> words = List.of(SPACE.split(line.strip(), -1));
      List<String> rest = words.subList(1, words.size());
      switch (words.getFirst()) {
        case "nameserver" -> rest.stream().limit(1).forEach(nameservers::add);
        case "search", "domain" -> {
          // the last such line counts
          search.clear();
          search.addAll(rest);
        }
        case "options" -> options.addAll(rest);
        default -> {
          // comments, and keywords of other systems
        }
      }
    }
    return new ResolvConf(List.copyOf(nameservers), List.copyOf(search), List.copyOf(options));
  }

  /** The nameservers with loopback addresses, which only the asking task itself reaches. */
  public static List<String> loopback(List<String> nameservers) {
    return nameservers.stream().filter(ResolvConf::isLoopback).toList();
  }

  private static boolean isLoopback(String nameserver) {
    try {
      return InetAddress.ofLiteral(nameserver).isLoopbackAddress();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** The content as a file. */
  public String text() {
    StringBuilder text = new StringBuilder();
    nameservers.forEach(server -> text.append("nameserver ").append(server).append('\n'));
    if (!search.isEmpty()) {
      text.append("search ").append(String.join(" ", search)).append('\n');
    }
    if (!options.isEmpty()) {
      text.append("options ").append(String.join(" ", options)).append('\n');
    }
    return text.toString();
  }
}
