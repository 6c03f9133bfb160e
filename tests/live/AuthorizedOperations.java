import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * AuthorizedOperations SERVER TOPIC USER... logs in as each user, and asks the broker what that user may do with the topic.
 * It prints a line "user NAME OPERATION..." for each, without operations if the user may not describe the topic.
 */
public final class AuthorizedOperations {
    public static void main(String[] args) throws Exception {
        for (String user : List.of(args).subList(2, args.length))
            System.out.println("user " + user + " " + operations(args[0], args[1], user));
    }

    private static String operations(String server, String topic, String user) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", server, "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "SCRAM-SHA-256", "sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule"
                        + " required username=\"" + user + "\" password=\"secret\";");
        try (Admin admin = Admin.create(settings)) {
            var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
            return admin.describeTopics(List.of(topic), options).allTopicNames().get().get(topic).authorizedOperations()
                    .stream().map(String::valueOf).collect(Collectors.joining(" "));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TopicAuthorizationException)
                return "";
            throw e;
        }
    }
}
