using Broker.Client;
using Broker.Protocol;

namespace Broker.Cli.Commands.Groups;

/// <summary>Lets the <c>group</c> commands handle share groups, which have APIs of their own.</summary>
internal static class GroupTypes
{
    /// <summary>Whether a consumer group call failed because the id is that of a share group.</summary>
    public static async Task<bool> IsShareGroupAsync(
        BrokerClient client, string group, Task call, CancellationToken token)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.Exception?.InnerException is RequestException { Code: ErrorCode.GroupIdNotFound }
            && (await client.Queues.ListAsync(token)).Groups.Any(each => each.Id == group);
    }
}
