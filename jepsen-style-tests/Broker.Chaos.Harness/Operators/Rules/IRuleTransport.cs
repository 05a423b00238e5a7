using System.Text.Json.Nodes;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators.Rules;

internal enum InjectedFault
{
    /// <summary>SIGKILL or a power loss, and a restart.</summary>
    Kill,

    /// <summary>A controlled shutdown, which transfers the broker's leaderships, and a restart.</summary>
    Stop,
    Pause,

    /// <summary>The broker reaches its clients, but no other broker.</summary>
    Partition,

    /// <summary>The broker receives metadata late.</summary>
    Lag,
}

/// <summary>What the search of queue rules needs besides Kafka's protocol.</summary>
internal interface IRuleTransport
{
    IOperatorTransport Kafka { get; }

    /// <summary>Connects to any broker.</summary>
    /// <exception cref="RetryException">That broker is unavailable.</exception>
    Task<IRuleChannel> OpenChannelAsync(string host);

    /// <summary>Completes when the fault has ended and all brokers are ready. Returns whether it took effect.</summary>
    Task<bool> InjectAsync(InjectedFault fault, BrokerId broker, TimeSpan duration);

    /// <exception cref="RetryException">The leader is unknown.</exception>
    Task<BrokerId> FindMetadataLeaderAsync();

    /// <summary>The metric of deletions by reason, summed over all brokers. Null if they do not have it.</summary>
    Task<IReadOnlyDictionary<string, long>?> CountDeletedAsync();

    /// <summary>Calls the schema registry. Null without a registry.</summary>
    Task<(bool IsSuccess, JsonNode? Body)?> CallRegistryAsync(HttpMethod method, string path, string? body = null);

    /// <summary>Creates a user with only these ACLs, and connects as that user. Null without logins.</summary>
    Task<IOperatorTransport?> AddUserAsync(string name, IReadOnlyList<AclBinding> acls);

    /// <summary>Gets messages, and then settles all of them. Null if there is no such queue.</summary>
    /// <param name="delivered">Receives each message before it is settled.</param>
    async Task<List<QueuedMessage>?> TakeAsync(
        string host, string queue, int maxMessages, Settling outcome, Action<QueuedMessage>? delivered = null)
    {
        await using IRuleChannel channel = await OpenChannelAsync(host);
        List<QueuedMessage> taken = [];
        try
        {
            while (taken.Count < maxMessages && await channel.GetAsync(queue) is { } message)
            {
                taken.Add(message);
                delivered?.Invoke(message);
            }

            await channel.SettleAsync(queue, outcome);
            return taken;
        }
        catch (RefusalException missing) when (missing.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }
}
