package io.meshd.daemon.cluster.control;

import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/** Another node's response, with a body that notices a dead connection. */
record NodeResponse(
    HttpRequest request, int statusCode, HttpHeaders headers, SSLSession session, InputStream body)
    implements HttpResponse<InputStream> {

  /** A response of the JDK's client with another body. */
  static NodeResponse of(HttpResponse<InputStream> pooled, InputStream body) {
    return new NodeResponse(
        pooled.request(),
        pooled.statusCode(),
        pooled.headers(),
        pooled.sslSession().orElseThrow(),
        body);
  }

  @Override
  public Optional<HttpResponse<InputStream>> previousResponse() {
    return Optional.empty();
  }

  @Override
  public Optional<SSLSession> sslSession() {
    return Optional.of(session);
  }

  @Override
  public URI uri() {
    return request.uri();
  }

  @Override
  public HttpClient.Version version() {
    return HttpClient.Version.HTTP_1_1;
  }
}
