using System.CommandLine;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary>Lets a command name a queue by its id, or as its application declared it. The broker resolves it.</summary>
internal static class QueueArgument
{
    public static Argument<string> Name() => new("group")
    {
        Description = "The id of a queue or share group, or the name with which a queue was declared",
    };

    public static Argument<string> TopicOrName() => new("topic")
    {
        Description = "A topic, or the name with which a queue was declared",
    };

    public static Option<string?> VirtualHost() => new("--vhost")
    {
        Description = "The virtual host in which the queue was declared; default: /",
    };

    public static async Task<QueueName> FindAsync(
        BrokerClient client, QueueNameRequest request, CancellationToken token)
    {
        QueueName found = await client.Queues.FindAsync(request, token);
        if (found.OtherVirtualHosts is { } hosts)
        {
            await Console.Error.WriteLineAsync(
                $"broker: for the queue '{request.Name}' in vhost '{string.Join("' or '", hosts)}', pass --vhost");
        }

        return found;
    }

    /// <summary>The topic and share group of a queue, for a command that a transient queue does not support.</summary>
    public static async Task<string> FindReplicatedAsync(
        BrokerClient client, QueueNameRequest request, CancellationToken token) =>
        TopicOf(await FindAsync(client, request, token));

    /// <summary>
    /// For a command that takes any topic. The name of a topic, or one that no queue has, is its own id. An existing
    /// topic needs no lookup, so it stays usable without the metadata leader.
    /// </summary>
    public static async Task<QueueName> FindTopicOrQueueAsync(
        BrokerClient client, string name, string? host, CancellationToken token) =>
        host is null && await IsTopicAsync(client, name, token)
            ? new(name)
            : await FindAsync(client, new(name, host, MayBeTopic: true), token);

    /// <exception cref="UsageException">The queue is transient.</exception>
    public static string TopicOf(QueueName queue) => queue.Owner is null ? queue.Id : throw new UsageException(
        $"{TopologyNames.OfQueue(queue.VirtualHost!, queue.Name!)} is transient, and has no topic or share group. Use "
        + "`broker exchange publish` or `broker queue describe`, `peek`, `purge` or `delete`, or a durable queue");

    /// <summary>False if the topic is missing, or the user may not describe it.</summary>
    public static async Task<bool> IsTopicAsync(BrokerClient client, string name, CancellationToken token)
    {
        try
        {
            await client.Admin.DescribeTopicAsync(name, token);
            return true;
        }
        catch (RequestException e)
        {
            // The command itself retries or reports any other error.
            return e.Code is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidTopicException
                or ErrorCode.TopicAuthorizationFailed);
        }
    }
}
