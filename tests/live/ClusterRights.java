import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.apache.kafka.common.utils.Utils;

/**
 * ClusterRights SERVER TOPIC USER... logs in as each user in turn, and tries to create the topic, to fetch its partition 0 as the
 * follower 2, and to delete it. It prints a line "user NAME OPERATION..." with what Kafka has permitted. SERVER must be the leader.
 */
public final class ClusterRights {
    public static void main(String[] args) throws Exception {
        String server = args[0], topic = args[1];
        for (String user : List.of(args).subList(2, args.length)) {
            Map<String, Object> settings = Map.of("bootstrap.servers", server, "security.protocol", "SASL_PLAINTEXT",
                    "sasl.mechanism", "SCRAM-SHA-256", "sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule"
                            + " required username=\"" + user + "\" password=\"secret\";");
            try (Admin admin = Admin.create(settings)) {
                System.out.println("user " + user + " "
                        + (isPermitted(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all()) ? "Create " : "")
                        + (getsMessagesAsFollower(server, topic, user) ? "Read " : "")
                        + (isPermitted(admin.deleteTopics(List.of(topic)).all()) ? "Delete" : ""));
            }
        }
    }

    /** Kafka checks the permission before it looks whether the topic exists. */
    private static boolean isPermitted(Future<Void> result) throws Exception {
        try {
            result.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TopicAuthorizationException)
                return false;
            if (!(e.getCause() instanceof TopicExistsException))
                throw e;
        }
        return true;
    }

    /** A consumer cannot name a replica id, so this sends Kafka's request classes over a socket. */
    private static boolean getsMessagesAsFollower(String server, String topic, String user) throws Exception {
        try (var socket = new Socket(Utils.getHost(server), Utils.getPort(server))) {
            logIn(socket, user);
            var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
            var request = new FetchRequestData().setReplicaId(2)
                    .setTopics(List.of(new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition))));
            var response = (FetchResponse) call(socket, new FetchRequest(request, (short) 12));
            var result = response.data().responses().get(0).partitions().get(0);
            if (result.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code())
                return false;
            Errors.forCode(result.errorCode()).maybeThrow();
            return result.records().sizeInBytes() > 0;
        }
    }

    private static void logIn(Socket socket, String user) throws Exception {
        call(socket, new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"), (short) 1));
        var scram = new ScramSaslClient(ScramMechanism.SCRAM_SHA_256, callbacks -> {
            for (var callback : callbacks) {
                if (callback instanceof NameCallback name)
                    name.setName(user);
                else if (callback instanceof PasswordCallback password)
                    password.setPassword("secret".toCharArray());
            }
        });
        for (byte[] token = scram.evaluateChallenge(new byte[0]); !scram.isComplete();) {
            var request = new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(token), (short) 1);
            token = scram.evaluateChallenge(((SaslAuthenticateResponse) call(socket, request)).saslAuthBytes());
        }
    }

    private static AbstractResponse call(Socket socket, AbstractRequest request) throws Exception {
        var header = new RequestHeader(request.apiKey(), request.version(), "judge", 0);
        byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
        var out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(bytes.length);
        out.write(bytes);
        var in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }
}
