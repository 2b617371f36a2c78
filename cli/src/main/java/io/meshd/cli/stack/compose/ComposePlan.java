package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Paths;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.stack.plan.DeployPlan;
import io.meshd.cli.stack.plan.PlanCheck;
import io.meshd.cli.stack.plan.RemoteBinds;
import io.meshd.cli.stack.plan.StartCondition;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The deploy of a Compose project.
 *
 * <ol>
 *   <li>{@link #of} translates the project, checks it against the existing data, and lets the
 *       manager try all requests. It changes nothing.
 *   <li>{@link #withImages} pulls images, and plans again with what they declare.
 *   <li>The caller carries it out as any {@link DeployPlan}.
 * </ol>
 *
 * <p>Each step starts from what the cluster has, so a repeated deploy resumes an interrupted one.
 */
public final class ComposePlan implements DeployPlan {
  /** After this time, an unchanged service is read again: its container may have stopped since. */
  private static final Duration FRESH = Duration.ofSeconds(2);

  private final Session session;
  private final ComposeOptions options;

  /** Whether the plan is only for a one-off task of the one service that the options name. */
  private final boolean oneOff;

  private final PrintStream out;
  private final PlanReport report;
  private final ComposeProject project;
  private final Setting root;
  private final ExistingStack stack;

  /** The services of the active profiles, by their names in the file. */
  private final Map<String, PlannedService> all = new TreeMap<>();

  /** Those of them that this deploy sends. */
  private final Map<String, PlannedService> services = new TreeMap<>();

  private final EarlyStops stops;
  private final ProjectNode node;
  private final LifeCycle lifeCycle;
  private final BindSources binds;
  private final ProjectImages images;
  private final ProjectNetworks networks;
  private final List<ProjectPayloads> payloads;

  /** Null until the manager was asked. */
  private @Nullable PlanCheck check;

  /** The stack's tasks when the manager was asked. */
  private List<Tasks.Task> tasks = List.of();

  /** When the plan began to read the cluster. */
  private final long readNanos;

  /** {@code earlier}: a plan of the same deploy, whose project and images this one keeps. */
  private ComposePlan(
      Session session,
      ComposeOptions options,
      boolean oneOff,
      PlanReport report,
      @Nullable ComposePlan earlier) {
    this.session = session;
    this.oneOff = oneOff;
    this.options = options;
    this.out = session.out();
    this.report = report;
    if (options.files().stream().anyMatch(DockerClient::isInput)) {
      session.docker().keepInput(session.in());
    }
    project =
        earlier != null
            ? earlier.project
            : new ComposeProject(session.docker(), options, report::warn);
    root = new Setting("", project.model(), report);
    readNanos = session.clock().nanoTime();
    stack = ExistingStack.read(session.api(), options.stack());
    root.get("services")
        .entries()
        .forEach((key, file) -> all.put(key, new PlannedService(key, file, stack)));
    all.values().forEach(this::readDependencies);
    select();
    stops = new EarlyStops(session, stack, services.values());
    node = new ProjectNode(stack, report);
    lifeCycle = new LifeCycle(stack);
    lifeCycle.requireVersionFloor(report);
    binds = new BindSources(stack, node, project.directory());
    images =
        earlier != null ? earlier.images : new ProjectImages(stack, project, options, node, report);
    networks =
        new ProjectNetworks(
            stack, node.id(), root.get("networks"), new ProjectNames(stack.name(), all));
    payloads =
        List.of(
            new ProjectPayloads("Secret", root, stack, project),
            new ProjectPayloads("Config", root, stack, project));
  }

  /**
   * Prints the warnings.
   *
   * @throws Failure with all settings that cannot be honoured
   */
  public static ComposePlan of(Session session, ComposeOptions options) {
    return of(session, options, false, new PlanReport(), null);
  }

  /** See {@link ProjectService#prepare}. */
  static ObjectNode forOneOff(Session session, ComposeOptions options) {
    ComposePlan plan =
        of(session, options, true, new PlanReport(), null).withImages(new GoDuration(0));
    PlannedService service = plan.services.values().iterator().next();
    for (PlannedService.Dependency dependency : service.dependencies) {
      PlannedService target = dependency.target();
      if (!target.mustComplete
          && (target.deployed.isMissingNode() || !plan.stack.hasLiveTask(target.deployed))) {
        plan.report.warn(
            "%s depends on %s, which is not running: `meshctl stack deploy --compose %s %s` starts it"
                .formatted(service.name, target.name, options.stack(), target.key));
      }
    }
    plan.report.printWarnings(session.err());
    plan.createNeeded();
    // Unlike a service's task, this one cannot try another node if its own lacks the image.
    if (ImageVersion.of(service.spec).local() && !service.isTied() && !service.hasOwnPlacement()) {
      service.task.withArray("/Placement/Constraints").add("node.id==" + plan.node.id());
    }
    return service.spec;
  }

  private static ComposePlan of(
      Session session,
      ComposeOptions options,
      boolean oneOff,
      PlanReport report,
      @Nullable ComposePlan earlier) {
    try {
      ComposePlan plan = new ComposePlan(session, options, oneOff, report, earlier);
      plan.translate();
      boolean translated = !report.hasErrors();
      plan.checkData();
      if (translated) {
        plan.askManager();
      }
      report.throwErrors();
      return plan;
    } finally {
      report.printWarnings(session.err());
    }
  }

  /**
   * Pulls the images that the manager lacks or is asked to update, and returns a plan that knows
   * them. A failed pull is only a warning, because the tasks' nodes pull for themselves.
   *
   * @param timeout for all pulls; zero for none
   */
  public ComposePlan withImages(GoDuration timeout) {
    List<ImagePull> pulls = images.missing(services.values());
    long limit = timeout.nanos() == 0 ? Long.MAX_VALUE : timeout.nanos();
    long begun = session.clock().nanoTime();
    for (ImagePull pull : pulls) {
      out.println("Pulling image " + pull.image());
      out.flush();
      try {
        Optional<String> error =
            pull.run(Duration.ofNanos(limit - (session.clock().nanoTime() - begun)));
        error.ifPresent(why -> report.warn("cannot pull image " + pull.image() + ": " + why));
        images.onPulled(pull.image(), error.isEmpty());
      } catch (TimeoutException _) {
        throw new Failure(
            "image %s was not pulled within %s, and the stack was not changed"
                .formatted(pull.image(), timeout));
      }
      report.printWarnings(session.err());
    }
    return pulls.isEmpty() ? this : of(session, options, oneOff, report, this);
  }

  private void select() {
    for (String key : options.services().isEmpty() ? all.keySet() : options.services()) {
      PlannedService service = all.get(key);
      if (service == null) {
        throw new Failure("the project has no service " + key);
      }
      (oneOff ? Set.of(service) : service.withDependencies())
          .forEach(one -> services.put(one.key, one));
    }
    all.keySet().stream()
        .filter(key -> !services.containsKey(key))
        .forEach(root.get("services")::ignore);
  }

  private void translate() {
    if (services.isEmpty()) {
      report.refuse("the project has no services, or they need --profile");
    }
    if (options.convert()) {
      images.keepRunningVersions();
    } else {
      LifeCycle.refuseConversions(services.values(), report);
    }
    images.choose(services.values());
    DefaultAddress usualAddress = new DefaultAddress(stack, node.id());
    for (PlannedService service : services.values()) {
      ContainerSettings.translate(service, project.directory());
      DeploySettings.translate(service);
      new MountSettings(service, root.get("volumes"), project, stack).translate();
      networks.attach(service);
      PortSettings.translate(service, networks.isInternalOnly(service), usualAddress);
      payloads.forEach(kind -> kind.attach(service));
      images.translate(service);
      lifeCycle.apply(service, images.volumes(service));
      node.place(service, images);
      service.newLabels.directory = project.directory().toString();
      service.newLabels.dependsOn = dependencyNames(service, _ -> true);
      service.newLabels.onlyStarted = dependencyNames(service, one -> one.condition().onlyStart());
      service.newLabels.optional = dependencyNames(service, one -> !one.condition().required());
      service.newLabels.restartsWith = dependencyNames(service, PlannedService.Dependency::restart);
      images.checkPlatform(service);
      ServiceSender.keepFlags(service);
      OwnAddress.apply(service, options.services().isEmpty());
      service.newLabels.addTo(service.spec);
    }
    ProxyVariables.warn(session.docker(), services.values(), report);
    new TiedReservations(stack, report).check(node.id(), services.values());
    root.ignore("name");
    if (services.size() < all.size()) {
      Stream.of("volumes", "secrets", "configs")
          .map(root::get)
          .forEach(Setting::ignoreUnusedEntries);
    }
    root.refuseUnread();
  }

  /** Labels store the order, for the commands that do not read the project's files. */
  private static List<String> dependencyNames(
      PlannedService service, Predicate<PlannedService.Dependency> which) {
    return service.dependencies.stream().filter(which).map(one -> one.target().name).toList();
  }

  private void readDependencies(PlannedService service) {
    service
        .file
        .get("depends_on")
        .entries()
        .forEach(
            (key, entry) -> {
              Setting condition = entry.get("condition");
              condition.allowOnly(
                  "service_started", "service_healthy", "service_completed_successfully");
              boolean required = entry.get("required").flag(true);
              boolean restart = entry.get("restart").flag(false);
              PlannedService target = all.get(key);
              if (target != null) {
                target.mustComplete |= condition.text().equals("service_completed_successfully");
                service.dependencies.add(
                    new PlannedService.Dependency(
                        target,
                        new StartCondition(
                            required,
                            !condition.isSet() || condition.text().equals("service_started")),
                        restart));
              } else if (required) {
                entry.refuse("that service is in no active profile");
              }
            });
  }

  private void checkData() {
    ExistingData data = new ExistingData(stack, project, List.copyOf(services.values()), report);
    Stream.of(stack.calledNode(), node.id()).distinct().forEach(data::refuseContainers);
    services.values().forEach(new OtherOwners(stack, project.directory())::check);
    networks.refuseLeftovers();
    if (node.isCalled()) {
      data.checkVolumes(root.get("volumes"), oneOff);
    }
    data.nameAbandonedVolumes(root.get("volumes"));
    data.refuseRenamedWriters(obsolete().values());
    tied().forEach(binds::check);
    services.values().forEach(binds::checkOwnPlacement);
    if (stack.api().isRemote() && !options.acceptBindSources()) {
      RemoteBinds remote =
          new RemoteBinds(stack.services().values(), () -> project.unresolved(report::warn));
      for (PlannedService service : services.values()) {
        remote.errors(service.spec).forEach(error -> service.file.get("volumes").refuse(error));
      }
    }
  }

  /** Each call's ID is the name by which its errors are reported. */
  private void askManager() {
    if (options.acceptData() && node.isOtherManager()) {
      report.refuse(
          "--accept-data would accept what the project's node %1$s has: deploy there, or first move the label %2$s from %1$s to this node"
              .formatted(node.hostname(), ComposeLabels.PROJECT + stack.name()));
    }
    for (PlannedService service : services.values()) {
      if (acceptedNode(service) != null) {
        AcceptedData.warn(service, node, report);
      }
    }
    List<DryRuns.Call> calls = new ArrayList<>();
    networks
        .missing()
        .forEach(
            (name, body) ->
                calls.add(new DryRuns.Call(Paths.NETWORKS + "/create", "network " + name, body)));
    payloads.stream().flatMap(ProjectPayloads::dryRun).forEach(calls::add);
    tasks = ExistingStack.tasksOf(stack.api(), stack.name());
    for (PlannedService service : oneOff ? List.<PlannedService>of() : inStartOrder()) {
      service.restartDue =
          ServiceSender.hasMissedRestart(service, tasks)
              || service.restartsWith().anyMatch(this::changesContainers);
      calls.add(
          new DryRuns.Call(
              service.deployed.isMissingNode()
                  ? Paths.SERVICES + "/create"
                  : DryRuns.UPDATE_SERVICE,
              "services." + service.key,
              service.changesMode() ? withOldMode(service) : preview(service)));
    }
    check = new PlanCheck(stack.api(), calls);
    check.errors().forEach(report::refuse);
    check.warnings().forEach(report::warn);
    for (PlannedService service : services.values()) {
      service.restartDue |= service.restartsWith().anyMatch(this::changesContainers);
    }
  }

  /** Not a mere restart. Until the manager was asked, only the container's own settings count. */
  private boolean changesContainers(PlannedService service) {
    return ServiceSender.differs(service, service.deployed)
        || (check != null && !service.isJob() && check.changesTasks("services." + service.key));
  }

  /** The project's node if {@code --accept-data} concerns the service; otherwise null. */
  private @Nullable String acceptedNode(PlannedService service) {
    boolean runsThere = node.id().equals(service.tiedTo) || service.runsOnlyOn(node.id(), stack);
    return options.acceptData() && runsThere ? node.id() : null;
  }

  /** With {@code --accept-data}, a move will change the constraints before the update does. */
  private JsonNode preview(PlannedService service) {
    JsonNode spec = new ServiceSender(stack, images).preview(service, tasks);
    JsonNode placement = service.deployed.at("/Spec/TaskTemplate/Placement");
    if (acceptedNode(service) != null && placement.isObject()) {
      spec.withObject("/TaskTemplate").set("Placement", placement);
    }
    return spec;
  }

  /** The manager can try the replacement of a service only as an update. */
  private static JsonNode withOldMode(PlannedService service) {
    ObjectNode spec = service.spec.deepCopy().remove(List.of("UpdateConfig", "RollbackConfig"));
    spec.withObject("/TaskTemplate").remove("RestartPolicy");
    return spec.set("Mode", service.deployed.at("/Spec/Mode"));
  }

  private List<PlannedService> inStartOrder() {
    return services.values().stream()
        .flatMap(service -> service.withDependencies().stream())
        .distinct()
        .toList();
  }

  private List<PlannedService> tied() {
    return services.values().stream().filter(PlannedService::isTied).toList();
  }

  /** The stack's services that the project lacks, by name. */
  private Map<String, JsonNode> obsolete() {
    Map<String, JsonNode> rest = new TreeMap<>(stack.services());
    all.values().forEach(service -> rest.remove(service.name));
    return rest;
  }

  @Override
  public void printDryRun() {
    PlanCheck checked = Objects.requireNonNull(check);
    checked.printOthers(out);
    for (PlannedService service : inStartOrder()) {
      if (service.deployed.isMissingNode() || service.changesMode()) {
        new PlanText(out).describe(service);
      } else {
        String id = "services." + service.key;
        checked.printUpdate(out, id, service.name, service.isJob());
        if (service.restartDue && !service.isJob() && !checked.replacesTasks(id)) {
          out.println("Would restart service " + service.name);
        }
      }
    }
    if (options.prune()) {
      obsolete().keySet().forEach(name -> out.println("Would remove service " + name));
    }
    printTiesAndPorts();
    out.println("Nothing was changed");
  }

  private void printTiesAndPorts() {
    PlanText text = new PlanText(out);
    services.values().forEach(text::conversion);
    text.ties(tied(), stack, node.id());
    services.values().forEach(text::ports);
  }

  @Override
  public void prepare() {
    printTiesAndPorts();
    if (stack.services().isEmpty()) {
      new PlanText(out).commands(stack.name());
    }
    createNeeded();
  }

  private void createNeeded() {
    if (tied().stream().anyMatch(one -> node.id().equals(one.tiedTo) && !one.needs().isEmpty())) {
      node.addLabel();
    }
    for (PlannedService service : services.values()) {
      KeptTasks.labelNode(service, stack);
    }
    networks
        .missing()
        .forEach(
            (name, request) -> {
              out.println("Creating network " + name);
              stack.api().call("POST", Paths.NETWORKS + "/create", request);
            });
    payloads.forEach(kind -> kind.store(out));
  }

  @Override
  public Map<String, Map<String, StartCondition>> dependencies() {
    Map<String, Map<String, StartCondition>> awaited = new LinkedHashMap<>();
    for (PlannedService service : inStartOrder()) {
      awaited.put(
          service.name,
          service.dependencies.stream()
              .collect(
                  Collectors.toMap(
                      one -> one.target().name, PlannedService.Dependency::condition)));
    }
    return awaited;
  }

  private PlannedService named(String name) {
    return services.values().stream()
        .filter(one -> one.name.equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Override
  public Collection<String> pruned() {
    return options.prune() ? obsolete().keySet() : List.of();
  }

  @Override
  public Collection<JsonNode> specs() {
    return services.values().stream().map(ServiceSender::withoutFlags).toList();
  }

  @Override
  public boolean changesRelease() {
    return Objects.requireNonNull(check).changesRelease();
  }

  @Override
  public boolean replaces(String name) {
    PlannedService service = named(name);
    JsonNode now = service.isJob() ? stack.readAgain(name) : null;
    return service.changesMode()
        || (now != null
            ? ServiceSender.differs(service, now)
            : service.restartDue
                || Objects.requireNonNull(check).replacesTasks("services." + service.key));
  }

  @Override
  public List<String> stoppedFor(String name) {
    return stops.stoppedFor(named(name)).stream().map(service -> service.name).toList();
  }

  @Override
  public List<String> stopFor(String name) {
    return stops.stopFor(named(name));
  }

  @Override
  public String recover(Set<String> failed) {
    return stops.recover(failed);
  }

  @Override
  public String send(String name, String deploy) {
    PlannedService service = named(name);
    String accepted = acceptedNode(service);
    if (accepted != null) {
      new AcceptedData(session, stack).moveTo(name, accepted);
    }
    PlanCheck checked = Objects.requireNonNull(check);
    ServiceSender sender = new ServiceSender(stack, images);
    for (PlannedService other : services.values()) {
      if (other.restartsWith().anyMatch(service::equals)
          && changesContainers(service)
          && !other.isJob()
          && !other.changesMode()
          && !other.isConverted()) {
        sender.markForRestart(other, deploy);
      }
    }
    if (accepted == null
        && !service.restartDue
        && checked.changesNothing("services." + service.key)
        && session.clock().nanoTime() - readNanos < FRESH.toNanos()) {
      Optional<String> line = sender.sendUnchanged(service, tasks, deploy);
      if (line.isPresent()) {
        return line.get();
      }
    }
    return sender.send(
        service, deploy, accepted != null ? accepted : checked.node("services." + service.key));
  }

  @Override
  public void finish() {
    obsolete()
        .forEach(
            (name, service) -> {
              if (options.prune()) {
                out.println("Removing service " + name);
                stack
                    .api()
                    .call("DELETE", Paths.SERVICES + "/" + service.path("ID").asText(), null);
              } else {
                out.println("Service " + name + " is not in the project; --prune removes it");
              }
            });
    ExistingStack.servicesOf(stack.api(), stack.name())
        .values()
        .forEach(new PlanText(out)::chosenPorts);
  }
}
