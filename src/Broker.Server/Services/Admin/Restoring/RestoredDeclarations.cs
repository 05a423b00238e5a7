using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Security;
using Broker.Server.Services.Exchanges;

namespace Broker.Server.Services.Admin.Restoring;

/// <summary>
/// Gives a restored queue its declared name and arguments again. Bindings are only reported: the topic refuses writes
/// until it is restored, which would hold up every publisher of the exchange.
/// </summary>
internal static class RestoredDeclarations
{
    /// <summary>Null if the source was not a declared queue.</summary>
    public static QueueDeclaration? Plan(
        in CallContext call, Authorizer authorizer, ClusterImage saved, ClusterImage current, TopicImage source,
        TopicWish copy, List<string> notes)
    {
        if (saved.Topology.BindingsTo(source.Id).Count is > 0 and int count)
            notes.Add($"{source.Name} had {count} binding(s). Bind {copy.Name} after the restore, if it needs them.");
        if (saved.Topology.FindQueue(source.Id) is not { } old)
            return null;

        QueueDeclaration queue = old with
        {
            Id = copy.Id,
            Topic = copy.Name,
            Principal = copy.Principal,
            Creator = DeadLetterOwner.Encode(call),
        };
        string? prefix = current.Topology.Hosts.GetValueOrDefault(old.VirtualHost);
        if (copy.Name != source.Name || prefix is null || current.FindQueue(old.VirtualHost, old.Name) is not null)
        {
            queue = prefix is not null && copy.Name != prefix && copy.Name.StartsWith(prefix, StringComparison.Ordinal)
                ? queue with { Name = copy.Name[prefix.Length..] }
                : queue with { Name = copy.Name, VirtualHost = TopologyNames.DefaultHost };
            notes.Add($"AMQP 0-9-1 clients find {copy.Name} as {queue}.");
        }

        if (queue.Settings.DeadLetterExchange is not null && queue.VirtualHost != old.VirtualHost)
        {
            notes.Add($"{copy.Name} is outside its vhost, so it has no dead-letter exchange and drops rejected jobs.");
            return queue with { Arguments = Strip(queue.Arguments), Policy = Strip(queue.Policy) };
        }

        try
        {
            new TopologyAccess(authorizer).RequireDeadLetters(call, current, queue);
            return queue;
        }
        catch (ReplyException denial)
        {
            throw new AdminException(denial.KafkaCode, denial.Message);
        }
    }

    private static FieldTable Strip(FieldTable arguments) =>
        arguments.Without("x-dead-letter-exchange").Without("x-dead-letter-routing-key");
}
