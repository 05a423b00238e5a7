using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <summary>Tests the client's own permissions, without changing anything.</summary>
internal static class PermissionChecks
{
    /// <summary>Whether the ACLs let the client use a transactional id. It fences no producer.</summary>
    /// <exception cref="UnreachableException">No broker responds.</exception>
    public static async Task<bool> MayWriteTransactionalIdAsync(
        this BrokerClient client, string id, CancellationToken token)
    {
        // Any broker checks the ACLs first, and then refuses the timeout.
        InitProducerIdRequest request = new() { TransactionalId = id, TransactionTimeoutMs = 0 };
        var response = await client.MetadataCache.AskAnyAsync(request, token).ConfigureAwait(false);
        return response.ErrorCode != ErrorCode.TransactionalIdAuthorizationFailed;
    }
}
