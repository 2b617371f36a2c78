package io.meshd.daemon.http;

import java.lang.reflect.Proxy;
import java.util.Map;

/** A request without a connection, for parsers that take an {@link Exchange}. */
public final class UnsentRequest {
  private UnsentRequest() {}

  /** {@code values}: the query's parameters and the headers, by name. */
  public static Exchange of(Map<String, String> values, byte[] body) {
    return (Exchange)
        Proxy.newProxyInstance(
            Exchange.class.getClassLoader(),
            new Class<?>[] {Exchange.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "query", "header" -> values.get((String) arguments[0]);
                  case "flag" -> new QueryString(values).flag((String) arguments[0]);
                  case "body" -> body;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
