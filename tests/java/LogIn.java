import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Utils;

/** Lists the topics at the address with each file of settings that follows it, and prints them or the failure. */
class LogIn {
    public static void main(String[] args) throws Exception {
        for (int i = 1; i < args.length; i++) {
            var settings = Utils.loadProps(args[i]);
            settings.put("bootstrap.servers", args[0]);
            try (var admin = Admin.create(settings)) {
                System.out.println("outcome " + admin.listTopics().names().get());
            } catch (ExecutionException e) {
                System.out.println("outcome " + e.getCause().getClass().getSimpleName());
            }
        }
    }
}
