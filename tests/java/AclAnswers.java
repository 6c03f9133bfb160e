import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.security.authorizer.AclEntry;
import org.apache.kafka.server.authorizer.*;

/**
 * AclAnswers REQUESTS ANSWERS [ZOOKEEPER] answers the requests of acl_oracle.py with Kafka's classes. With a ZooKeeper it
 * asks AclAuthorizer, and otherwise StandardAuthorizer. It uses reflection for what only Kafka 3.9 or only 4.4 has.
 */
public final class AclAnswers {
    private record Client(KafkaPrincipal principal, InetAddress clientAddress, String listenerName,
            SecurityProtocol securityProtocol, int requestType, int requestVersion, String clientId, int correlationId)
            implements AuthorizableRequestContext {
        Client(KafkaPrincipal principal, InetAddress address) {
            this(principal, address, "PLAINTEXT", SecurityProtocol.PLAINTEXT, 0, 0, "", 0);
        }
    }

    private record Question(Client client, Action action) {}

    private static final Client ADMIN = new Client(KafkaPrincipal.ANONYMOUS, InetAddress.getLoopbackAddress());

    private final Authorizer authorizer;
    private final List<AclBinding> acls = new ArrayList<>();
    private final List<Question> questions = new ArrayList<>();

    private AclAnswers(Authorizer authorizer) {
        this.authorizer = authorizer;
    }

    public static void main(String[] args) throws Exception {
        try (var authorizer = args.length > 2 ? aclAuthorizer(args[2]) : standardAuthorizer();
                var out = new PrintStream(args[1])) {
            var answers = new AclAnswers(authorizer);
            for (String line : Files.readAllLines(Path.of(args[0]))) {
                String[] fields = line.split("\t", -1);
                switch (fields[0]) {
                    case "put" -> answers.put(fields);
                    case "ask" -> answers.ask(fields);
                    case "end" -> answers.end(out);
                    case "network" -> out.println(isNetwork(fields[1]) ? "valid" : "invalid");
                    case "operations" -> out.println(AclEntry.supportedOperations(type(fields[1])).stream()
                            .mapToInt(operation -> 1 << operation.code()).sum());
                    default -> throw new IllegalArgumentException(line);
                }
            }
        }
    }

    private static Authorizer aclAuthorizer(String zookeeper) throws Exception {
        var authorizer = (Authorizer) Class.forName("kafka.security.authorizer.AclAuthorizer").getConstructor().newInstance();
        authorizer.configure(Map.of("zookeeper.connect", zookeeper));
        return authorizer;
    }

    private static Authorizer standardAuthorizer() throws Exception {
        var authorizer = new StandardAuthorizer();
        authorizer.configure(Map.of());
        Object metrics = Class.forName("org.apache.kafka.common.metrics.internals.PluginMetricsImpl")
                .getConstructor(Metrics.class, Map.class).newInstance(new Metrics(), Map.of());
        StandardAuthorizer.class.getMethod("withPluginMetrics", Class.forName("org.apache.kafka.common.metrics.PluginMetrics"))
                .invoke(authorizer, metrics);
        authorizer.completeInitialLoad();
        return authorizer;
    }

    private static boolean isNetwork(String host) throws Exception {
        try {
            Class.forName("org.apache.kafka.server.authorizer.internals.CidrUtils").getMethod("validate", String.class)
                    .invoke(null, host);
            return true;
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof IllegalArgumentException)
                return false;
            throw e;
        }
    }

    private static ResourceType type(String code) {
        return ResourceType.fromCode(Byte.parseByte(code));
    }

    private static AclOperation operation(String code) {
        return AclOperation.fromCode(Byte.parseByte(code));
    }

    private void put(String[] fields) {
        var pattern = new ResourcePattern(type(fields[1]), fields[3], PatternType.fromCode(Byte.parseByte(fields[2])));
        for (int i = 4; i < fields.length; i += 4)
            acls.add(new AclBinding(pattern, new AccessControlEntry(fields[i + 3], fields[i + 2], operation(fields[i + 1]),
                    AclPermissionType.fromCode(Byte.parseByte(fields[i])))));
    }

    private void ask(String[] fields) throws Exception {
        var address = InetAddress.getByName(fields[4]);
        if (!address.getHostAddress().equals(fields[4]))
            throw new IllegalArgumentException("no client has the address " + fields[4]);
        var resource = new ResourcePattern(type(fields[1]), fields[2], PatternType.LITERAL);
        String[] principal = fields[5].split(":", 2);
        questions.add(new Question(new Client(new KafkaPrincipal(principal[0], principal[1]), address),
                new Action(operation(fields[3]), resource, 1, false, false)));
    }

    /** An authorizer also denies what no entry decides. Only a Deny entry still does so once everybody is allowed all. */
    private void end(PrintStream out) throws Exception {
        add(acls);
        List<Boolean> allowed = questions.stream().map(this::isAllowed).toList();
        var everybody = new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW);
        add(questions.stream().map(question -> question.action().resourcePattern().resourceType()).distinct()
                .map(type -> new AclBinding(new ResourcePattern(type, "*", PatternType.LITERAL), everybody))
                .filter(acl -> !acls.contains(acl)).toList());
        for (int i = 0; i < questions.size(); i++) {
            if (allowed.get(i))
                out.println("allowed");
            else
                out.println(isAllowed(questions.get(i)) ? "undecided" : "denied");
        }
        if (authorizer instanceof StandardAuthorizer standard)
            standard.loadSnapshot(Map.of());
        else
            authorizer.deleteAcls(ADMIN, List.of(AclBindingFilter.ANY)).get(0).toCompletableFuture().get();
        acls.clear();
        questions.clear();
    }

    private void add(List<AclBinding> bindings) throws Exception {
        if (authorizer instanceof StandardAuthorizer standard) {
            bindings.forEach(acl -> standard.addAcl(Uuid.randomUuid(), StandardAcl.fromAclBinding(acl)));
            return;
        }
        for (var result : authorizer.createAcls(ADMIN, bindings)) {
            var refusal = result.toCompletableFuture().get().exception();
            if (refusal.isPresent())
                throw refusal.get();
        }
    }

    private boolean isAllowed(Question question) {
        return authorizer.authorize(question.client(), List.of(question.action())).get(0) == AuthorizationResult.ALLOWED;
    }
}
