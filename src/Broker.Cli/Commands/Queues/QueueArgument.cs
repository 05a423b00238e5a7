using System.CommandLine;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary>Lets a command name a queue by its id, or as its application declared it. The broker resolves it.</summary>
internal static class QueueArgument
{
    public static Argument<string> Name() => new("group")
    {
        Description = "The id of a queue or share group, or the name with which a queue was declared",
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
        await FindAsync(client, request, token) is var found && found.Owner is null
            ? found.Id
            : throw new UsageException(
                $"{TopologyNames.OfQueue(found.VirtualHost!, found.Name!)} is transient, and has no topic or share "
                + "group. Use list, describe, peek, purge or delete, or declare a durable queue");
}
