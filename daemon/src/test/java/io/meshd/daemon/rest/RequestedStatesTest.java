package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.http.RawHttpClient;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which spellings of states and modes the API accepts, and its errors for the others. */
final class RequestedStatesTest extends ApiOnSocket {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"Role":"worker","Availability":"pause"} | {"Labels":{},"Role":"worker","Availability":"pause"}
          {"Role":"Manager","Availability":"DRAIN"} | {"Labels":{},"Role":"manager","Availability":"drain"}
          {"Role":"Voter","Availability":"active"} | 400 rpc error: code = InvalidArgument desc = invalid Role: "voter"
          {"Role":"","Availability":"active"} | 400 rpc error: code = InvalidArgument desc = invalid Role: ""
          {"Role":1,"Availability":"active"} | 400 invalid JSON: Role: must be a string
          {"Availability":"active"} | 400 invalid JSON: Role: is required
          {"Role":"worker","Availability":"Standby"} | 400 rpc error: code = InvalidArgument desc = invalid Availability: "standby"
          {"Role":"worker","Availability":""} | 400 rpc error: code = InvalidArgument desc = invalid Availability: ""
          {"Role":"worker"} | 400 invalid JSON: Availability: is required
          """)
  void roleAndAvailabilityIgnoreCase(String spec, String expected) throws IOException {
    var answer =
        call("POST", "/nodes/n2/update?version=" + get("/nodes/n2").at("/Version/Index"), spec);
    assertEquals(
        expected,
        answer.status() == 200 ? get("/nodes/n2").path("Spec").toString() : error(answer));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"Condition":"none"} | {"Condition":"none","MaxAttempts":0}
          {"Condition":"on-failure"} | {"Condition":"on-failure","MaxAttempts":0}
          {"Condition":"any"} | {"Condition":"any","MaxAttempts":0}
          {"Condition":""} | {"Condition":"any","MaxAttempts":0}
          {} | {"Condition":"any","MaxAttempts":0}
          {"Condition":"None"} | 400 rpc error: code = InvalidArgument desc = invalid RestartCondition: "None"
          {"Condition":"on_failure"} | 400 rpc error: code = InvalidArgument desc = invalid RestartCondition: "on_failure"
          {"Condition":"always"} | 400 rpc error: code = InvalidArgument desc = invalid RestartCondition: "always"
          {"Condition":0} | 400 invalid JSON: TaskTemplate.RestartPolicy.Condition: must be a string
          """)
  void restartConditionNeedsExactSpelling(String policy, String expected) throws IOException {
    createNetwork();
    var answer =
        call(
            "POST",
            "/services/create",
            SERVICE.replace("\"ForceUpdate\":0", "\"RestartPolicy\":" + policy));
    assertEquals(
        expected,
        answer.status() == 201
            ? get("/services/web").at("/Spec/TaskTemplate/RestartPolicy").toString()
            : error(answer));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /nodes | {"role":["manager"]} | [n1]
          /nodes | {"role":["Worker"]} | [n2, n3]
          /nodes | {"role":["voter"]} | 400 Invalid role filter: 'voter'
          /tasks | {"desired-state":["Running"]} | [task1, task2]
          /tasks | {"desired-state":["orphaned"]} | []
          /tasks | {"desired-state":["allocated"]} | 400 Invalid desired-state filter: 'allocated'
          /tasks | {"desired-state":[""]} | [task1, task2]
          """)
  void filtersIgnoreCase(String path, String filter, String expected) throws IOException {
    runService(SERVICE);
    var answer = call("GET", path + "?" + filters(filter), "");
    assertEquals(
        expected, answer.status() == 200 ? values(answer.json(), "ID").toString() : error(answer));
  }

  private static String error(RawHttpClient.Answer answer) throws IOException {
    return answer.status() + " " + answer.message();
  }
}
