using System.Text.Json.Nodes;
using Broker.Model.Acls;

namespace Broker.Chaos.Harness.Operators.Rules;

internal enum Settling
{
    Ack,
    Reject,
    Requeue,
}

/// <summary>What the search of queue rules needs besides Kafka's protocol.</summary>
internal interface IRuleTransport
{
    IOperatorTransport Kafka { get; }

    /// <summary>Gets messages over AMQP 0-9-1, and then settles all of them. Null if there is no such queue.</summary>
    Task<List<QueuedMessage>?> TakeAsync(string host, string queue, int maxMessages, Settling outcome);

    /// <summary>The metric of deletions by reason, summed over all brokers. Null if they do not have it.</summary>
    Task<IReadOnlyDictionary<string, long>?> CountDeletedAsync();

    /// <summary>Calls the schema registry. Null without a registry.</summary>
    Task<(bool IsSuccess, JsonNode? Body)?> CallRegistryAsync(HttpMethod method, string path, string? body = null);

    /// <summary>Creates a user with only these ACLs, and connects as that user. Null without logins.</summary>
    Task<IOperatorTransport?> AddUserAsync(string name, IReadOnlyList<AclBinding> acls);
}
