using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;

namespace Broker.Workflows;

/// <summary>Reports the work that depends on removed access. It never fails the command that removes it.</summary>
internal static class DependencyWarnings
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>For after any change of ACLs. With allow.everyone.if.no.acl.found, an allow can revoke too.</summary>
    public static async Task ReportDeniedAsync(BrokerClient client, Action<string> warn, CancellationToken token) =>
        Report((await FindAsync(client, null, warn, token)).Where(each => each.IsDenied), warn);

    public static async Task<IReadOnlyList<AccessDependency>> FindAsync(
        BrokerClient client, string? principal, Action<string> warn, CancellationToken token)
    {
        try
        {
            return await client.Acls.ListDependenciesAsync(principal, token)
                .WaitAsync(Timeout, client.Options.Clock, token);
        }
        catch (RequestException e) when (e.IsFeatureMissing
            || e.Code is ErrorCode.ClusterAuthorizationFailed or ErrorCode.InvalidRequest)
        {
            return [];
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException or TimeoutException)
        {
            warn(
                $"broker: warning: cannot check what depends on this access; see 'broker cluster health'. {e.Message}");
            return [];
        }
    }

    public static void Report(IEnumerable<AccessDependency> dependencies, Action<string> warn)
    {
        foreach (AccessDependency each in dependencies)
            warn($"broker: warning: {each.Description}. {each.Remedy}.");
    }
}
