using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;

namespace Broker.Cli.Commands.Access;

/// <summary>Reports the work that depends on removed access. It never fails the command that removes it.</summary>
internal static class DependencyWarnings
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>For after any change of ACLs. With allow.everyone.if.no.acl.found, an allow can revoke too.</summary>
    public static async Task PrintDeniedAsync(BrokerClient client, CancellationToken token) =>
        Print((await FindAsync(client, null, token)).Where(each => each.IsDenied));

    public static async Task<IReadOnlyList<AccessDependency>> FindAsync(
        BrokerClient client, string? principal, CancellationToken token)
    {
        try
        {
            return await client.Acls.ListDependenciesAsync(principal, token).WaitAsync(Timeout, token);
        }
        catch (RequestException e) when (e.IsFeatureMissing
            || e.Code is ErrorCode.ClusterAuthorizationFailed or ErrorCode.InvalidRequest)
        {
            return [];
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException or TimeoutException)
        {
            await Console.Error.WriteLineAsync(
                $"broker: warning: cannot check what depends on this access; see 'broker cluster health'. {e.Message}");
            return [];
        }
    }

    public static void Print(IEnumerable<AccessDependency> dependencies)
    {
        foreach (AccessDependency each in dependencies)
            Console.Error.WriteLine($"broker: warning: {each.Description}. {each.Remedy}.");
    }
}
