import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/** Refuses each Deny for User:protected, and stores the other entries of the same request. */
public class RefusingAuthorizer extends StandardAuthorizer {
    private static boolean isRefused(AclBinding acl) {
        return acl.entry().permissionType() == AclPermissionType.DENY && acl.entry().principal().equals("User:protected");
    }

    @Override
    public List<? extends CompletionStage<AclCreateResult>> createAcls(AuthorizableRequestContext context, List<AclBinding> acls) {
        var stored = super.createAcls(context, acls.stream().filter(acl -> !isRefused(acl)).toList()).iterator();
        CompletionStage<AclCreateResult> refusal =
                CompletableFuture.completedFuture(new AclCreateResult(new InvalidRequestException("this user is protected")));
        return acls.stream().<CompletionStage<AclCreateResult>>map(acl -> isRefused(acl) ? refusal : stored.next()).toList();
    }
}
